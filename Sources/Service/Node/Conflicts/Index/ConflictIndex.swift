package import ByteCoding
import Database
import HypercoreCrypto
package import NodeCore

/// What a node has found in its signed order: the number of all conflicts, and the marks of the newest and of the open ones.
///
/// The file `conflict-index` of a store has its encoding, and then a hash of that. Losing it is safe: the node finds all
/// conflicts again that its history still has.
package struct ConflictIndex: Sendable {
  /// A part of the order that was not stored when the node came to it.
  struct Gap: Equatable {
    /// The index before the gap, from where the node can go through the order again.
    let place: UInt64
    let counts: ConflictCounts
    let missingPlace: UInt64
    var lengths: ClosedRange<UInt64>
  }

  /// The counts, except that of the open conflicts.
  private var found = ConflictCounts()
  /// The place up to which the order was examined, and the length of the view there.
  package private(set) var place: UInt64 = 0
  private(set) var viewLength: UInt64 = 0
  private var hash: Fixed32?
  /// By kind, so that the refusals of a job queue do not push the replaced writes out.
  private(set) var marks: [ConflictKind: [ConflictMark]] = [:]
  private(set) var open: [ConflictID: ConflictMark] = [:]
  /// The open conflicts that fail the node's health check.
  private(set) var alarming: Set<ConflictID> = []
  private(set) var awaited = AwaitedConflicts()
  /// It is not in the file.
  package var releases = MemberReleases()
  private(set) var gaps: [Gap] = []
  /// The length of the view up to which a release before 0.6.0 had listed the conflicts. Such a release did not record
  /// repairs, so an open conflict up to here may have been repaired.
  package private(set) var untrackedLength: UInt64 = 0
  /// The place up to which that release had counted the conflicts. The node goes through them again to find the open ones.
  private var countedPlace: UInt64 = 0
  /// The view as it was when ``review(_:)`` last ran. It is not in the file.
  private var reviewed: (lastEnded: [UInt8]?, compactedLength: UInt64)?
  /// How many steps had not seen writes that a compaction has erased. It is not in the file.
  package private(set) var uncheckedCount = 0

  /// How many marks of each kind are kept.
  package static let markCount = 1_000
  private static let gapCount = 32

  package init() {}

  package var counts: ConflictCounts {
    var counts = found
    (counts.open, counts.alarming) = (UInt64(open.count), UInt64(alarming.count))
    return counts
  }

  /// The conflicts that are open, or that a later note can open.
  package var watchedCount: Int { open.count + awaited.count }

  /// Whether an order goes on from this index. It does not after a restore, or after signed writes were given up.
  package func fits(_ order: StoredSignedOrder) -> Bool {
    max(place, countedPlace) <= order.end && (hash == nil || order.hash(at: place) ?? hash == hash)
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
          gaps.append(Gap(place: place, counts: found, missingPlace: finding.missingPlace, lengths: lengths))
        }
      }
      for (mark, callers) in zip(finding.marks, finding.callers) {
        marks[mark.kind, default: []].append(mark)
        let isLost = mark.verdict != .refusedAtItsNode && callers.standing == .accepted
        if mark.verdict != .refusedAtItsNode, callers.standing == .awaited {
          awaited.add(mark, awaiting: callers.awaited)
        }
        if isLost { addOpen(mark, in: order, isAlarming: releases.raisesAlarm(callers)) }
        guard mark.place >= countedPlace else { continue }
        if mark.kind == .refused { found.refused += 1 } else { found.replaced += 1 }
        if finding.isMerge, isLost { found.ofMerges += 1 }
      }
      (place, viewLength) = (finder.state.place, finder.state.viewLength)
    }
    return true
  }

  private mutating func addOpen(_ mark: ConflictMark, in order: StoredSignedOrder, isAlarming: Bool) {
    // A node that has joined late may still lack the note of an end. Reading it must not throw between two marks of a step.
    do { if try order.view.end(of: mark.id) != nil { return } } catch { reviewed = nil }
    open[mark.id] = mark
    if isAlarming { alarming.insert(mark.id) }
  }

  /// Opens the conflicts whose writes were merely accepted after all. Takes the conflicts out of the open ones that have ended, or
  /// whose history a compaction has deleted.
  package mutating func review(_ finder: ConflictFinder, in order: StoredSignedOrder) throws {
    guard watchedCount > 0 else { return }
    defer { alarming = alarming.filter { open[$0] != nil } }
    let now = (lastEnded: try order.view.lastEndedConflict(), compactedLength: order.compactedLength)
    if reviewed?.compactedLength != now.compactedLength {
      open = try open.filter { try !order.isCompacted($0.value.loser.place) }
      try awaited.remove { try order.isCompacted($0.loser.place) }
    }
    if reviewed == nil || reviewed?.lastEnded != now.lastEnded {
      open = try open.filter { try order.view.end(of: $0.key) == nil }
    }
    reviewed = now
    for mark in try awaited.review(finder.cache) {
      addOpen(mark, in: order, isAlarming: releases.raisesAlarmForNoted)
      found.ofMerges += 1
    }
  }

  package var hasGaps: Bool { !gaps.isEmpty }

  /// The index before the first gap whose blocks have arrived; nil if there is none.
  package func beforeFilledGap(in order: StoredSignedOrder) throws -> ConflictIndex? {
    for (number, gap) in gaps.enumerated() {
      var earlier = self
      (earlier.place, earlier.viewLength, earlier.found) = (gap.place, gap.lengths.lowerBound, gap.counts)
      // The first test is quick, while the second may read all that the step had missed.
      guard try ifStored({ try order.step(after: order.state(atMost: gap.missingPlace)) }) != nil,
        let finding = try earlier.finder(in: order).next(), finding.gap == nil
      else { continue }
      (earlier.gaps, earlier.marks) = (Array(gaps[..<number]), marks.mapValues { $0.filter { $0.place < gap.place } })
      earlier.open = open.filter { $0.value.place < gap.place }
      earlier.alarming = alarming.filter { earlier.open[$0] != nil }
      earlier.awaited.remove { $0.place >= gap.place }
      earlier.hash = order.hash(at: gap.place)
      return earlier
    }
    return nil
  }

  package static func read(in directory: String) -> Self {
    func body(of file: String) -> [UInt8]? {
      guard let bytes = readStateFile(directory + file, limit: 1 << 30) else { return nil }
      let body = Array(bytes.dropLast(32))
      return bytes.suffix(32).elementsEqual(Blake2b.hash(body).bytes) ? body : nil
    }
    // A node makes a damaged file again.
    if let body = body(of: ConflictCounts.file), let index = try? Self(decoding: body) { return index }
    return body(of: ConflictCounts.earlierFile).flatMap { try? Self(earlier: $0) } ?? Self()
  }

  /// Begins anew, with the counts from the file of an earlier release.
  private init(earlier bytes: [UInt8]) throws {
    var reader = Reader(bytes.span.bytes)
    found = try ConflictCounts(earlier: &reader)
    countedPlace = try reader.uint()
    untrackedLength = try reader.uint()
  }

  package func write(in directory: String) -> Bool {
    let body = encoded()
    return counts.writeAlarm(in: directory)
      && replaceStateFile(directory + ConflictCounts.file, with: body + Blake2b.hash(body).bytes)
  }
}

extension ConflictIndex: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.value(counts)
    for number in [place, viewLength, countedPlace, untrackedLength] { writer.uint(number) }
    writer.fixed32(hash ?? Fixed32())
    writer.array(ConflictKind.allCases.flatMap { marks[$0] ?? [] })
    writer.array(Array(open.values))
    writer.uint(UInt64(gaps.count))
    for gap in gaps {
      writer.value(gap.counts)
      for number in [gap.place, gap.missingPlace, gap.lengths.lowerBound, gap.lengths.upperBound] {
        writer.uint(number)
      }
    }
    writer.array(Array(alarming))
    writer.value(awaited)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    found = try reader.value()
    (place, viewLength) = try (reader.uint(), reader.uint())
    (countedPlace, untrackedLength) = try (reader.uint(), reader.uint())
    hash = try reader.fixed32()
    if hash == Fixed32() { hash = nil }
    for _ in 0..<(try reader.count()) {
      let mark: ConflictMark = try reader.value()
      marks[mark.kind, default: []].append(mark)
    }
    for _ in 0..<(try reader.count()) {
      let mark: ConflictMark = try reader.value()
      open[mark.id] = mark
    }
    for _ in 0..<(try reader.count()) {
      let counts: ConflictCounts = try reader.value()
      let (place, missingPlace, start, end) = try (reader.uint(), reader.uint(), reader.uint(), reader.uint())
      gaps.append(Gap(place: place, counts: counts, missingPlace: missingPlace, lengths: start...max(start, end)))
    }
    // The file of release 0.6.0 ends here.
    guard reader.remaining > 0 else { return }
    for _ in 0..<(try reader.count()) { alarming.insert(try reader.value()) }
    awaited = try reader.value()
  }
}
