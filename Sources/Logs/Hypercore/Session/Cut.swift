package import ByteCoding

/// How much of a log's past a store has given up on purpose (docs/internals/adr/0045). Of the earlier blocks it keeps
/// those that the log's owner still needs, and misses no others.
package struct Cut: Hashable, Sendable {
  package static let none = Cut(start: 0, state: 0)
  package static let userDataKey = "hypertools/cut"
  /// See ``Hypercore/damagedLength()``.
  package static let damageKey = "hypertools/damaged"
  /// Holds a cut, and then the indexes of the blocks before it that were kept until a repair removed them.
  package static let lossKey = "hypertools/lost"

  /// All blocks from this one on are kept.
  package let start: UInt64
  /// In a log that holds a tree: the first length at which all of the tree is kept.
  package let state: UInt64

  package init(start: UInt64, state: UInt64) { (self.start, self.state) = (start, max(start, state)) }

  /// Decodes what is stored under ``damageKey``.
  package static func damagedLength(_ stored: [UInt8]?) -> UInt64 {
    guard let stored else { return 0 }
    var reader = Reader(stored.span.bytes)
    return (try? reader.uint()) ?? 0
  }

  /// Decodes what is stored under ``lossKey``. A later cut has found all that it needs, so earlier losses do not count.
  package func lostBlocks(_ stored: [UInt8]?) -> Set<UInt64> {
    guard let stored else { return [] }
    var reader = Reader(stored.span.bytes)
    guard (try? Cut(from: &reader)) == self else { return [] }
    var found: Set<UInt64> = []
    while let index = try? reader.uint() { found.insert(index) }
    return found
  }

  /// Whether the tree at a length is given up. An empty tree needs no blocks.
  package func lacks(stateAt length: UInt64) -> Bool { length > 1 && length < state }
}

extension Cut: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.uint(start)
    writer.uint(state)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    self.init(start: try reader.uint(), state: try reader.uint())
  }
}

extension Hypercore {
  package func cut() throws -> Cut {
    try context.mainContext.loadedState(of: id)?.knownCut ?? read { _ in try mainState.storedCut() }
  }

  package func setCut(_ cut: Cut) throws {
    try setUserData(Cut.userDataKey, cut.encoded())
    try mainState.knownCut = nil
  }

  /// The end of the newest block that a repair has removed. A gap before it may be an accident, and is no reason for a cut.
  package func damagedLength() throws -> UInt64 { Cut.damagedLength(try userData(Cut.damageKey)) }

  /// Returns a function that says whether the compaction has kept a block before the cut, even if that is damaged now.
  package func keptBlocks() -> (UInt64) throws -> Bool {
    var lost: Set<UInt64>?
    return { [self] index in
      if try has(index) { return true }
      lost = try lost ?? cut().lostBlocks(userData(Cut.lossKey))
      return lost?.contains(index) == true
    }
  }

  /// Like ``contiguousLength``, but no gap before the cut counts.
  package var wholeLength: UInt64 {
    guard case let contiguous = contiguousLength, contiguous < length else { return contiguousLength }
    return max(contiguous, (try? read { _ in try mainState.endOfKeptRun() }) ?? 0)
  }
}

extension AreaState {
  func storedCut() throws -> Cut {
    if let knownCut { return knownCut }
    let cut = try storage.userData(Cut.userDataKey, in: id).flatMap { try? Cut(decoding: $0) } ?? .none
    if context.mayRemember { knownCut = cut }
    return cut
  }

  fileprivate func endOfKeptRun() throws -> UInt64 {
    guard case let start = try storedCut().start, start > 0 else { return 0 }
    let end = try firstMissingBlock(from: keptRun.lowerBound == start ? keptRun.upperBound : start)
    if context.mayRemember { keptRun = start..<end }
    return end
  }
}
