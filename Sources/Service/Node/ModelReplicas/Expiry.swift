import ByteCoding
import NodeCore
import Registry

/// Finds what nobody will come back for: the trash after its time, and versions whose publishers have given up.
///
/// Each writer goes by its own ``RetentionClock``, and the first deletion in the order holds.
struct Expiry {
  /// The time of a version is its publisher's, whose clock may be wrong. So the node must have known it this long, too.
  private static let acquaintance: UInt64 = 3_600_000
  /// The clock may be set meanwhile.
  private static let longestPause: UInt64 = 600_000
  private static let batchCount = 64

  /// When to look again, by the node's steady clock.
  var nextDeadline: UInt64?
  private var firstSeen: [VersionCatalog.Key: UInt64] = [:]

  /// - Parameter notes: the newest state. What is gone there only waits for its signatures.
  mutating func operations(
    _ catalog: VersionCatalog, _ notes: VersionTable, _ ages: RetentionClock, _ clocks: MemberClocks, at now: UInt64
  ) throws -> [ModelOperation] {
    var (due, pause) = ([ModelOperation](), UInt64?.none)
    func isDue(in wait: UInt64) -> Bool {
      pause = min(pause ?? Self.longestPause, wait > 0 ? wait : 5_000)
      return wait == 0 && due.count < Self.batchCount
    }
    for (place, item) in catalog.trash.sorted(by: { $0.key < $1.key }) {
      let age = ages.age(of: Array(place.text.utf8), clocks, at: now)
      // A deletion that the ages have not reached would count from their start.
      guard isDue(in: ages.length < catalog.cursor.length ? 1_000 : item.lifetime - min(item.lifetime, age)),
        try notes.trashItem(item.name, time: item.time) != nil
      else { continue }
      let operation = ModelOperation.emptyTrash(name: item.name, time: item.time)
      due += try [operation] + notes.redirects(after: operation)
    }
    let time = clocks.agreed?.lowerBound ?? clocks.own
    let unfinished = catalog.unfinished.filter { !$0.isInTrash }.compactMap { catalog.items[$0] }
    firstSeen = Dictionary(uniqueKeysWithValues: unfinished.map { ($0.key, firstSeen[$0.key] ?? now) })
    for item in unfinished.sorted(by: { $0.key < $1.key }) {
      let (end, known) = (
        item.version.time + Publication.abandonedMilliseconds, (firstSeen[item.key] ?? now) + Self.acquaintance
      )
      guard isDue(in: max(end - min(end, time), known - min(known, now))),
        case let sight = try notes.sight(of: item.key.name.text, version: item.key.id), !sight.unfinished.isEmpty
      else { continue }
      due.append(.asSeen(AsSeen(ModelOperation.deleteVersion(name: sight.name, item.key.id).encoded(), [sight])))
    }
    nextDeadline = pause.map { now + $0 }
    return due
  }
}
