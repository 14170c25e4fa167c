package import ByteCoding
import HypercoreCrypto
package import NodeCore

/// What a node has found in its signed order: the number of all conflicts, and the marks of the newest.
///
/// The file `conflicts` of a store has its encoding, and then a hash of that. Losing it is safe: the node finds all
/// conflicts again that its history still has.
package struct ConflictIndex: Equatable, Sendable {
  /// A part of the order that was not stored when the node came to it.
  struct Gap: Equatable {
    /// The index before the gap, from where the node can go through the order again.
    let place: UInt64
    let counts: ConflictCounts
    let missingPlace: UInt64
    var lengths: ClosedRange<UInt64>
  }

  package private(set) var counts = ConflictCounts()
  /// The place up to which the order was examined, and the length of the view there.
  package private(set) var place: UInt64 = 0
  private(set) var viewLength: UInt64 = 0
  private var hash: Fixed32?
  /// By kind, so that the refusals of a job queue do not push the replaced writes out.
  private(set) var marks: [ConflictKind: [ConflictMark]] = [:]
  private(set) var gaps: [Gap] = []
  /// How many steps had not seen writes that a compaction has erased. It is not in the file.
  package private(set) var uncheckedCount = 0

  /// How many marks of each kind are kept.
  package static let markCount = 1_000
  private static let gapCount = 32

  package init() {}

  /// Whether an order goes on from this index. It does not after a restore, or after signed writes were given up.
  package func fits(_ order: StoredSignedOrder) -> Bool {
    place <= order.end && (hash == nil || order.hash(at: place) ?? hash == hash)
  }

  /// A finder that goes on from here, also if a compaction has deleted this state.
  package func finder(in order: any SignedOrder) throws -> ConflictFinder {
    let state = try ifStored { try order.state(atMost: place) }
    return ConflictFinder(order, after: state ?? OrderState(place: place, viewLength: viewLength, isComplete: false))
  }

  /// Takes the next steps of a finder. If that throws, the index has those before.
  ///
  /// - Returns: whether the limit has ended the work.
  package mutating func advance(_ finder: ConflictFinder, in order: StoredSignedOrder, limit: Int) throws -> Bool {
    defer { (hash, marks) = (order.hash(at: place), marks.mapValues { $0.suffix(Self.markCount) }) }
    for _ in 0..<limit {
      guard let finding = try finder.next() else { return false }
      if let lengths = finding.gap {
        if finding.isMerge, try order.isCompacted(finding.missingPlace) { uncheckedCount += 1 }
        if let last = gaps.last?.lengths, last.overlaps(lengths) || gaps.count == Self.gapCount {
          gaps[gaps.count - 1].lengths = last.lowerBound...max(last.upperBound, lengths.upperBound)
        } else {
          gaps.append(Gap(place: place, counts: counts, missingPlace: finding.missingPlace, lengths: lengths))
        }
      }
      for mark in finding.marks {
        marks[mark.kind, default: []].append(mark)
        if mark.kind == .refused { counts.refused += 1 } else { counts.replaced += 1 }
        if finding.isMerge { counts.ofMerges += 1 }
      }
      (place, viewLength) = (finder.state.place, finder.state.viewLength)
    }
    return true
  }

  package var hasGaps: Bool { !gaps.isEmpty }

  /// The index before the first gap whose blocks have arrived; nil if there is none.
  package func beforeFilledGap(in order: StoredSignedOrder) throws -> ConflictIndex? {
    for (number, gap) in gaps.enumerated() {
      var earlier = self
      (earlier.place, earlier.viewLength, earlier.counts) = (gap.place, gap.lengths.lowerBound, gap.counts)
      // The first test is quick, while the second may read all that the step had missed.
      guard try ifStored({ try order.step(after: order.state(atMost: gap.missingPlace)) }) != nil,
        let finding = try earlier.finder(in: order).next(), finding.gap == nil
      else { continue }
      (earlier.gaps, earlier.marks) = (Array(gaps[..<number]), marks.mapValues { $0.filter { $0.place < gap.place } })
      earlier.hash = order.hash(at: gap.place)
      return earlier
    }
    return nil
  }

  package static func read(in directory: String) -> Self {
    guard let bytes = readStateFile(directory + ConflictCounts.file, limit: 256 << 10),
      case let body = Array(bytes.dropLast(32)), bytes.suffix(32).elementsEqual(Blake2b.hash(body).bytes)
    else { return Self() }
    return (try? Self(decoding: body)) ?? Self()
  }

  package func write(in directory: String) -> Bool {
    let body = encoded()
    return replaceStateFile(directory + ConflictCounts.file, with: body + Blake2b.hash(body).bytes)
  }
}

extension ConflictIndex: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.value(counts)
    for number in [place, viewLength] { writer.uint(number) }
    writer.fixed32(hash ?? Fixed32())
    writer.array(ConflictKind.allCases.flatMap { marks[$0] ?? [] })
    writer.uint(UInt64(gaps.count))
    for gap in gaps {
      writer.value(gap.counts)
      for number in [gap.place, gap.missingPlace, gap.lengths.lowerBound, gap.lengths.upperBound] {
        writer.uint(number)
      }
    }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (counts, place, viewLength, hash) = try (reader.value(), reader.uint(), reader.uint(), reader.fixed32())
    if hash == Fixed32() { hash = nil }
    for _ in 0..<(try reader.count()) {
      let mark: ConflictMark = try reader.value()
      marks[mark.kind, default: []].append(mark)
    }
    for _ in 0..<(try reader.count()) {
      let counts: ConflictCounts = try reader.value()
      let (place, missingPlace, start, end) = try (reader.uint(), reader.uint(), reader.uint(), reader.uint())
      gaps.append(Gap(place: place, counts: counts, missingPlace: missingPlace, lengths: start...max(start, end)))
    }
  }
}
