import ByteCoding
import Database
import HypercoreCrypto

/// Finds the refused writes that their own site has overwritten, before the site could know of the refusal.
///
/// A site may sell an order and then delete it. If the sale is refused, the deletion finds no record and changes nothing, so
/// the records do not show that a repair of the sale would undo the deletion. The logs show it.
struct UnawareWrites {
  private struct Refused {
    let id: ConflictID
    let entry: Checkout
    /// See ``Conflict/heads``.
    let heads: [Checkout]

    func isSeenAsHeld(by write: LoggedWrite, seeing clock: VectorClock) -> Bool {
      // All entries of an atomic batch have one clock.
      let isLater = write.node.key == entry.key ? write.node.length > entry.length : clock.includes(entry)
      return isLater && !heads.allSatisfy(clock.includes)
    }
  }

  /// The conflicts whose refused write sets or adds to a field that such a later write has set.
  private(set) var overwritten: Set<ConflictID> = []
  /// The other refused writes, by their records and by the parts that they set or add to.
  private var waiting: [[UInt8]: [[FieldPath]: [Refused]]] = [:]

  mutating func watch(_ conflict: Conflict) throws {
    guard case .refused(let outcome) = conflict.cause, outcome.kind == .refused else { return }
    let refused = Refused(id: conflict.mark.id, entry: conflict.write.node, heads: conflict.heads)
    for change in conflict.write.changes ?? [] {
      let paths = change.blindPaths + change.summedFields.map { [ExactText($0)] }
      try waiting[change.target(), default: [:]][paths, default: []].append(refused)
    }
  }

  func concerns(_ write: LoggedWrite) -> Bool { !waiting.isEmpty && write.targets.contains { waiting[$0] != nil } }

  mutating func take(_ write: LoggedWrite, seeing clock: VectorClock) {
    for change in write.changes ?? [] {
      // Members ignore a change whose key cannot be written.
      guard let target = try? change.target(), let groups = waiting[target] else { continue }
      let assigned: [FieldPath] =
        change.kind == .patch ? change.overwrittenPaths.map { $0.map { ExactText($0) } } : [[]]
      for (paths, group) in groups where !RecordEffect.overlap(paths, assigned).isEmpty {
        overwritten.formUnion(group.filter { $0.isSeenAsHeld(by: write, seeing: clock) }.map(\.id))
        let rest = group.filter { !overwritten.contains($0.id) }
        waiting[target]?[paths] = rest
      }
    }
  }
}
