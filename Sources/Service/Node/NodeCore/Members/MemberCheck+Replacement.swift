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
      case noMajority(Quorum)
      /// The new node has written before, so that its vote counts at once, but it is not up.
      case successorDown
      case stillUp(Fixed32)
      case member(MemberRefusal)
    }

    /// One atomic batch, so that no other change can come in between.
    package let operations: [DatabaseOperation]
    /// Who decides before the change, until the new node's first log entry, and after that.
    package let stages: [Quorum]
    /// In the order in which to solve them.
    package var objections: [Objection] = []
  }

  /// - Parameters:
  ///   - isPlain: whether the new node gets no vote.
  ///   - isUp: whether an indexer, or the new node, can be counted on to vote.
  ///   - isInUse: whether one of `old` must not be replaced, since its node may run.
  /// - Throws: ``MemberRefusal`` for what no operator can override.
  package func replacement(
    of old: [Fixed32], by new: Fixed32, isPlain: Bool, isUp: (Fixed32) -> Bool, isInUse: (Fixed32) -> Bool
  ) throws -> Replacement {
    let (active, next) = (node.base.activeIndexers, node.base.info.indexers.map(\.key))
    try requireWriterKey(new)
    if !isPlain { try requireRoom(for: new, inPlaceOf: old.first) }
    // No indexer would remain, and every node would ignore the removal.
    if next.allSatisfy(old.contains) { throw MemberRefusal(.lastIndexerReplaced, new) }
    if isPlain, let lost = old.first, (node.base.info.pendingIndexers + next).contains(new) {
      throw MemberRefusal(.keepsVote(inPlaceOf: lost), new)
    }
    let remaining = next.filter { !old.contains($0) && $0 != new }
    let after = remaining + (isPlain ? [] : [new])
    let during = try node.base.member(new)?.length ?? 0 > 0 ? after : remaining
    var plan = Replacement(
      operations: old.map { .removeWriter($0.bytes) } + [isPlain ? .addPlainWriter(new.bytes) : .addWriter(new.bytes)],
      stages: [
        Quorum(.before, active, isUp: isUp), Quorum(.during, during, isUp: isUp), Quorum(.after, after, isUp: isUp),
      ])
    if !old.isEmpty, Set(active) != Set(next) { plan.objections.append(.changing) }
    plan.objections += plan.stages.dropLast().filter { !$0.isReached }.map { .noMajority($0) }
    if during.contains(new), !isUp(new) { plan.objections.append(.successorDown) }
    plan.objections += old.filter(isInUse).map { .stillUp($0) }
    guard plan.objections.isEmpty else { return plan }
    var refusals = try old.map(refusalOfLoss) + [isPlain ? nil : refusalOfVote(for: new)]
    if Set(after) != Set(next) { refusals += try [during, after].map { try refusalForLackOfRoom(among: $0, new) } }
    plan.objections = refusals.compactMap { $0.map { .member($0) } }
    return plan
  }
}
