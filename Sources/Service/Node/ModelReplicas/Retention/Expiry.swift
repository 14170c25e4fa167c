import ByteCoding
import NodeCore
import Registry

/// Finds what is due for deletion: expired trash items, and unfinished versions that their publishers have abandoned.
///
/// Each writer decides by its own ``RetentionClock``. The deletion that is ordered first takes effect.
struct Expiry {
  /// How long the node must have known a version before deleting it as abandoned. The version's own timestamp comes
  /// from the publisher's clock, which may be wrong.
  private static let minimumKnownMilliseconds: UInt64 = 3_600_000
  /// The longest time between two checks, since the wall clock may be adjusted.
  private static let longestPause: UInt64 = 600_000
  private static let batchCount = 64

  /// When to check again, on the node's monotonic clock.
  var nextDeadline: UInt64?
  private var firstSeen: [VersionCatalog.Key: UInt64] = [:]

  /// Returns the deletions that are due.
  ///
  /// - Parameter notes: the newest state, signed or not. Items that it lacks are deleted already, and are skipped.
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
      // Wait until `ages` has caught up. A deletion that it has not read would count from when it began to measure.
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
        item.version.time + Publication.abandonedMilliseconds,
        (firstSeen[item.key] ?? now) + Self.minimumKnownMilliseconds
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
