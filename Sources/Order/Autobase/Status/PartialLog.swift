package import ByteCoding
import Hyperbee
package import Hypercore

/// The first blocks of a log, as far as they are stored, and the hashes of the others.
package final class PartialLog: GappedLog {
  package enum Piece {
    case block(UInt64, [UInt8])
    /// A subtree whose blocks are missing.
    case gap(TreeNode)
  }

  package let key: Fixed32
  package let length: UInt64
  private let log: any ReadableLog
  private let node: (UInt64) throws -> TreeNode?

  /// - Parameter node: need only know the largest subtrees in each gap.
  package init(_ log: any ReadableLog, key: Fixed32, length: UInt64, node: @escaping (UInt64) throws -> TreeNode?) {
    (self.log, self.key, self.length, self.node) = (log, key, length, node)
  }

  static func empty(_ key: Fixed32 = Fixed32()) -> PartialLog {
    PartialLog(MemoryLog(), key: key, length: 0) { _ in nil }
  }

  package var fork: UInt64 { 0 }
  package func snapshot() -> any ReadableLog { self }
  package func reading<R>(_ body: () throws -> R) throws -> R { try log.reading(body) }

  package func block(at index: UInt64) throws -> [UInt8] {
    guard index < length else { throw LogError.blockNotAvailable(index: index, length: length) }
    return try log.block(at: index)
  }

  package func firstCandidate(in range: Range<UInt64>) throws -> UInt64? {
    try log.skippingGap(in: range.clamped(to: 0..<min(length, log.length)))
  }

  func prefix(_ length: UInt64) -> PartialLog { PartialLog(log, key: key, length: length, node: node) }

  private func stored(_ index: UInt64) throws -> [UInt8]? {
    do { return try block(at: index) } catch LogError.blockNotAvailable { return nil }
  }

  /// Where the run of stored blocks begins that ends at a length.
  func firstStored(below end: UInt64) throws -> UInt64 {
    try (0..<end).last { try stored($0) == nil }.map { $0 + 1 } ?? 0
  }

  /// Calls `body` with a few pieces at a time, in their order. It runs outside of transactions, so it may wait.
  package func forEachRun(_ body: ([Piece]) throws -> Void) throws {
    var next: UInt64 = 0
    while next < length {
      var (pieces, byteCount) = ([Piece](), 0)
      try reading {
        while next < length, byteCount < 1 << 20 {
          if let block = try stored(next) {
            pieces.append(.block(next, block))
            (next, byteCount) = (next + 1, byteCount + block.count + 1)
            continue
          }
          let end = try nextBlock(in: next..<length)?.index ?? length
          for index in FlatTree.Roots(from: next, to: end) {
            guard let node = try node(index) else { throw LogError.blockNotAvailable(index: next, length: length) }
            pieces.append(.gap(node))
          }
          next = end
        }
      }
      try body(pieces)
    }
  }
}

extension ReadableLog {
  /// Reads all blocks of a bee that its newest tree needs, some of them twice.
  ///
  /// - Throws: `LogError.blockNotAvailable` if one is missing.
  package func walkTree(_ visit: (_ index: UInt64) -> Void = { _ in }) throws {
    var reach = Reach(version: length)
    let bee = Hyperbee(self)
    while let node = try reach.next(in: bee) {
      visit(node.sequence)
      for entry in node.entries { visit(entry.sequence) }
    }
  }
}
