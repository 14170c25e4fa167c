import ByteCoding
import HypercoreCrypto
import NodeCore

/// What the callers of a conflict's writes were told. Callers who wait for the final outcome see one database, so nothing is lost
/// between them.
struct ConflictCallers {
  /// The lowest standing of the writes.
  private(set) var standing = WriteStanding.answered
  /// The writes whose standing is ``WriteStanding/awaited``.
  private(set) var awaited: [Checkout] = []
  /// The writers of the entries without a note: JavaScript nodes, or nodes of a release before 0.7.0.
  private(set) var unnoted: [Fixed32] = []

  init(of mark: ConflictMark, _ cache: StepCache) throws {
    for case let write? in [mark.loser, mark.winner] {
      let writes = try cache.writes(after: write.place)
      let entry = writes.writes[write.number].node
      let note = try cache.standings.note(of: entry)
      if note == nil { unnoted.append(entry.key) }
      // A removed node may be unable to list its accepted writes.
      let waits = note?.waits == true && write.number >= writes.ignoredCount
      let own = try waits ? cache.standings.standing(ofAwaited: entry) : .accepted
      if own == .awaited { awaited.append(entry) }
      standing = min(standing, own)
    }
  }
}
