import ByteCoding
import Database
import Definitions
import HypercoreCrypto
import JSON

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
    /// The records that the write sets without a sum. Its repair can leave those as its site had them.
    let setTargets: Set<[UInt8]>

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
    let set = try (conflict.write.changes ?? []).filter(\.summedFields.isEmpty).map { try $0.target() }
    let refused = Refused(id: conflict.mark.id, entry: conflict.write.node, heads: conflict.heads, setTargets: Set(set))
    for change in conflict.write.changes ?? [] {
      let paths = change.blindPaths + change.summedFields.map { [ExactText($0)] }
      try waiting[change.target(), default: [:]][paths, default: []].append(refused)
    }
  }

  func concerns(_ write: LoggedWrite) -> Bool { !waiting.isEmpty && write.targets.contains { waiting[$0] != nil } }

  /// - Parameter hasRequest: whether the write was refused, too, and gets a request. Such a write comes back after the earlier
  ///   write and builds on it, unless it is a compare-and-swap of a record that the earlier repair does not restore.
  mutating func take(_ write: LoggedWrite, seeing clock: VectorClock, hasRequest: Bool = false) throws {
    // Members ignore a change whose key cannot be written.
    let swapped = try (write.changes ?? []).filter { try $0.isSwap() }.compactMap { try? $0.target() }
    if hasRequest, swapped.isEmpty { return }
    for change in write.changes ?? [] {
      // Members ignore a change whose key cannot be written.
      guard let target = try? change.target(), let groups = waiting[target] else { continue }
      let assigned: [FieldPath] =
        try change.kind == .patch
        ? (change.overwrittenPaths + change.swappedFields().map { [$0] }).map { $0.map { ExactText($0) } } : [[]]
      for (paths, group) in groups where !RecordEffect.overlap(paths, assigned).isEmpty {
        let seen = group.filter { $0.isSeenAsHeld(by: write, seeing: clock) }
        overwritten.formUnion(seen.filter { !hasRequest || !$0.setTargets.isSuperset(of: swapped) }.map(\.id))
        let rest = group.filter { !overwritten.contains($0.id) }
        waiting[target]?[paths] = rest
      }
    }
  }
}

extension Change {
  /// The fields that a patch sets only if they have a certain value.
  fileprivate func swappedFields() throws -> [String] {
    guard kind == .patch, let patch = try json()["record"], let names = patch.object?.keys else { return [] }
    return names.filter { name in
      guard collection.takesActions(name) else { return patch[PatchSection.conditions.rawValue]?[name]?["eq"] != .none }
      return patch[name]?["set"] != .none && patch[name]?["eq"] != .none
    }
  }

  /// Whether the change is a compare-and-swap of a record or of a field.
  fileprivate func isSwap() throws -> Bool {
    if case .unchanged = condition { return true }
    return try !swappedFields().isEmpty
  }
}
