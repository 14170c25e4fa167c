package import ByteCoding

/// When any node of a cluster last made a good snapshot, and whether more are expected. Members pass it on in their
/// cards (docs/reference/formats/members.md). Times are in milliseconds since 1970.
package struct LastBackup: Hashable, Sendable {
  /// When something happened, and its place among the events of its kind. The description of a private type has a memory
  /// address, which would make the traces of equal simulations differ.
  struct Event: Hashable, Comparable {
    /// Above that of every event that its node had heard of, so a clock that was ahead cannot hide later events. It is
    /// also at least `time`, which orders the events of nodes that had not heard of each other.
    var rank: UInt64 = 0
    var time: UInt64 = 0

    func next(at time: UInt64) -> Event {
      Event(rank: min(max(rank + 1, time), maximumSafeInteger), time: min(time, maximumSafeInteger))
    }

    static func < (a: Event, b: Event) -> Bool { (a.rank, a.time) < (b.rank, b.time) }
  }

  /// How long daily backups may go without a good snapshot.
  package static let overdueMilliseconds: UInt64 = 36 * 3_600_000

  /// Stands in the place of the decision after a restore. Every real decision ranks above it.
  private static let restore = Event(rank: 1, time: 0)

  private var snapshot = Event()
  /// The last change of ``isExpected``. It is merged apart from the snapshot, so that one by hand cannot undo it.
  private var decision = Event()
  /// Whether the cluster has had scheduled backups, and nobody has discontinued them since.
  package private(set) var isExpected = false

  package init() {}

  /// When the last good snapshot began; nil before the first.
  package var time: UInt64? { snapshot.time > 0 ? snapshot.time : nil }

  /// Whether backups were ever scheduled or discontinued.
  package var isDecided: Bool { decision > Self.restore }

  /// Whether the cluster comes from a backup, and backups were neither scheduled nor discontinued since.
  package var isRestored: Bool { decision == Self.restore && !isExpected }

  /// Whether a snapshot was made within the time that daily backups may take.
  package func hasFreshSnapshot(at now: UInt64) -> Bool { Self.isFresh(snapshot.time, at: now) }

  package mutating func noteRestore() { decision = max(decision, Self.restore) }

  package mutating func noteSnapshot(begunAt time: UInt64) { snapshot = snapshot.next(at: time) }

  package mutating func expect(at time: UInt64) {
    if !isExpected { (decision, isExpected) = (decision.next(at: time), true) }
  }

  package mutating func discontinue(at time: UInt64) { (decision, isExpected) = (decision.next(at: time), false) }

  /// Takes what is newer in another record. The order of merges does not matter.
  package mutating func merge(_ other: LastBackup) {
    snapshot = max(snapshot, other.snapshot)
    if other.decision > decision || other.decision == decision && other.isExpected {
      (decision, isExpected) = (other.decision, other.isExpected)
    }
  }

  /// Whether a snapshot is expected and late.
  package func isOverdue(at now: UInt64) -> Bool {
    isExpected && !hasFreshSnapshot(at: now) && !Self.isFresh(decision.time, at: now)
  }

  /// A time far in the future counts like one far in the past: otherwise a wrong clock would silence the alarm until then.
  private static func isFresh(_ time: UInt64, at now: UInt64) -> Bool {
    max(time, now) - min(time, now) <= overdueMilliseconds
  }
}

extension LastBackup: CompactCodable {
  package func encode(into writer: inout Writer) {
    for number in [snapshot.rank, snapshot.time, decision.rank, decision.time] { writer.uint(number) }
    writer.bool(isExpected)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    snapshot = try Event(rank: reader.uint(), time: reader.uint())
    decision = try Event(rank: reader.uint(), time: reader.uint())
    isExpected = try reader.bool()
  }
}
