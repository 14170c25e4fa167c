import Autobase
package import ByteCoding
package import Definitions

extension MemberCheck {
  /// The plan for a new node to take the place of members, for `rotate` and `--cluster`.
  package struct Replacement {
    /// A reason against the plan, which an operator can override.
    package enum Objection {
      /// An earlier change of the indexers is not final yet.
      case changing
      /// Too few indexers are up, before the change or during it.
      case noMajority(Quorum)
      /// The new node has written before, so that its vote counts at once, but it is not up.
      case successorDown
      /// The node of a member that would be replaced may still run.
      case stillUp(Fixed32)
      /// The removal or the addition would be refused by itself, too.
      case member(MemberRefusal)
    }

    /// The change as one atomic batch, so that no other change can come in between.
    package let operations: [DatabaseOperation]
    /// The indexers that decide before the change, until the new node's first log entry, and after that.
    package let stages: [Quorum]
    /// The reasons against the plan, in the order in which to solve them.
    package var objections: [Objection] = []
  }

  /// Plans to remove the members `old` and to add `new`.
  ///
  /// - Parameters:
  ///   - isPlain: whether the new node gets no vote.
  ///   - isUp: whether an indexer, or the new node, can be counted on to vote.
  ///   - isInUse: whether a member of `old` must not be replaced, since its node may run.
  /// - Throws: ``MemberRefusal`` for what no operator can override.
  package func replacement(
    of old: [Fixed32], by new: Fixed32, isPlain: Bool, isUp: (Fixed32) -> Bool, isInUse: (Fixed32) -> Bool
  ) throws -> Replacement {
    // The two lists differ while an earlier change of the indexers is applied, but not final.
    let active = node.base.activeIndexers
    let next = node.base.info.indexers.map(\.key)

    try requireWriterKey(new)
    if !isPlain { try requireRoom(for: new, inPlaceOf: old.first) }
    // Every node would ignore a removal that leaves no indexer.
    let replacesAllIndexers = next.allSatisfy(old.contains)
    if replacesAllIndexers { throw MemberRefusal(.lastIndexerReplaced, new) }
    if isPlain, let lost = old.first {
      let wasAddedWithVote = node.base.info.pendingIndexers.contains(new) || next.contains(new)
      if wasAddedWithVote { throw MemberRefusal(.keepsVote(inPlaceOf: lost), new) }
    }

    let remaining = next.filter { !old.contains($0) && $0 != new }
    let after = isPlain ? remaining : remaining + [new]
    // A new indexer gets its vote with its first log entry.
    let during = try hasWritten(new) ? after : remaining
    let quorumBefore = Quorum(.before, active, isUp: isUp)
    let quorumDuring = Quorum(.during, during, isUp: isUp)
    let quorumAfter = Quorum(.after, after, isUp: isUp)

    let removals: [DatabaseOperation] = old.map { .removeWriter($0.bytes) }
    let addition: DatabaseOperation = isPlain ? .addPlainWriter(new.bytes) : .addWriter(new.bytes)
    var plan = Replacement(operations: removals + [addition], stages: [quorumBefore, quorumDuring, quorumAfter])

    let isEarlierChangeOpen = Set(active) != Set(next)
    if !old.isEmpty, isEarlierChangeOpen { plan.objections.append(.changing) }
    for quorum in [quorumBefore, quorumDuring] where !quorum.isReached {
      plan.objections.append(.noMajority(quorum))
    }
    let isSuccessorDown = during.contains(new) && !isUp(new)
    if isSuccessorDown { plan.objections.append(.successorDown) }
    for member in old where isInUse(member) {
      plan.objections.append(.stillUp(member))
    }
    guard plan.objections.isEmpty else { return plan }

    var refusals = try old.map(refusalOfLoss)
    if !isPlain { refusals.append(try refusalOfVote(for: new)) }
    let changesIndexers = Set(after) != Set(next)
    if changesIndexers {
      refusals.append(try refusalForLackOfRoom(among: during, new))
      refusals.append(try refusalForLackOfRoom(among: after, new))
    }
    for case let refusal? in refusals {
      plan.objections.append(.member(refusal))
    }
    return plan
  }
}
