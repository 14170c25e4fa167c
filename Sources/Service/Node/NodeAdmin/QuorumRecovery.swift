import Autobase
package import ByteCoding
import Definitions
import Hypercore
package import Registry
package import RegistryNode

/// The plan for a cluster that has lost too many indexers for good: the remaining indexers replace the lost ones without
/// their votes. `registry-admin recover-quorum` and the simulation both run it.
///
/// The plan makes no fresh read, which would need the lost majority.
package struct QuorumRecovery {
  /// Why the plan cannot be carried out, even by force.
  package enum Obstacle: Error {
    /// One of the named writers has no vote, so nothing waits for it.
    case notAnIndexer(Fixed32)
    /// The node lacks blocks of the views from which the others would continue.
    case lacksViews
    /// The node may have lost the end of its log, and this member, which is not lost, may have that end.
    case witness(Fixed32)
    case peerHasMoreOfLog
    /// Entries of other members refer to entries of the node's log that the node lacks.
    case logEndMissing
  }

  /// A reason against the plan, which an operator can override.
  package enum Objection {
    /// Enough of the present indexers are up to decide.
    case hasMajority(Quorum)
    /// No running node tells which indexers are up.
    case unmeasured
    /// These indexers were named as lost, but are up.
    case notLost([Fixed32])
    /// Too few of the remaining indexers are up.
    case tooFewRemain(Quorum)
  }

  /// The lost indexers, in the order of their keys.
  package let lost: [Fixed32]
  /// The new indexers, and the state from which they continue; nil if the change was made before.
  package private(set) var replacement: IndexerReplacement?
  /// The indexers that decide before and after the change; empty if the change was made before.
  package private(set) var stages: [Quorum] = []
  /// The first reason against the plan.
  package private(set) var objection: Objection?
  /// The lost indexers that may not know the operation. They cannot follow, and hold up their own removal.
  package private(set) var outdated: [Fixed32] = []
  /// Whether the database becomes private, because the node cannot tell its setting, and the members that could are lost.
  package let closesDatabase: Bool

  private let node: RegistryNode
  private let indexers: [Fixed32]

  /// Makes the plan, and changes nothing.
  ///
  /// - Parameter isUp: whether the running node hears of an indexer; nil if no node runs.
  /// - Throws: ``Obstacle``, ``MembersInDoubt``.
  package init(at node: RegistryNode, without lost: Set<Fixed32>, isUp: ((Fixed32) -> Bool)?) throws {
    precondition(node.localKey.map(lost.contains) != true, "The node that recovers the quorum is not lost")
    (self.node, closesDatabase) = (node, node.isPrivacyUnknown)
    self.lost = lost.sorted(by: <)
    indexers = try node.base.status().indexers
    let strangers = lost.subtracting(indexers)
    let members = try node.members().map(\.key)
    let wasMadeBefore = !lost.isEmpty && strangers == lost && lost.isSubset(of: members)
    if wasMadeBefore { return }
    if let stranger = strangers.min() { throw Obstacle.notAnIndexer(stranger) }
    guard let replacement = try node.replacement(without: lost) else { throw Obstacle.lacksViews }
    self.replacement = replacement
    // The remaining members must know the operation.
    _ = try FeatureGate(node, except: lost).admit(replacement.operation)
    outdated = try FeatureGate(node).doubt(about: replacement.operation)?.members.map(\.key) ?? []
    // The operation itself is this node's vote.
    func votes(_ key: Fixed32) -> Bool { key == node.localKey || isUp?(key) == true }
    stages = [Quorum(.before, indexers, isUp: votes), Quorum(.after, replacement.indexers, isUp: votes)]
    objection = firstObjection(isUp: isUp)
  }

  private func firstObjection(isUp: ((Fixed32) -> Bool)?) -> Objection? {
    let before = stages[0]
    let after = stages[1]
    if before.isReached { return .hasMajority(before) }
    guard let isUp else { return .unmeasured }
    let running = lost.filter(isUp)
    if !running.isEmpty { return .notLost(running) }
    return after.isReached ? nil : .tooFewRemain(after)
  }

  /// Refuses the plan at a node that is recovering its own log, while a remaining member may still send the end of that log.
  package func requireNoWitness() throws {
    guard node.base.isRecovering else { return }
    let otherIndexers = indexers.filter { $0 != node.localKey }
    let otherMembers = try node.members().filter { !$0.member.isRemoved && $0.key != node.localKey }.map(\.key)
    let witnesses = otherIndexers.isEmpty ? otherMembers : otherIndexers
    if let witness = witnesses.first(where: { !lost.contains($0) }) { throw Obstacle.witness(witness) }
  }

  /// Appends the replacement. Call it in a transaction of the store, which an error must undo.
  ///
  /// A node that is recovering its own log first takes that log as it is, whatever the ``objection``.
  ///
  /// - Parameters:
  ///   - claimedLength: the greatest length of the node's own log that a peer has announced.
  ///   - isForced: whether to override the ``objection``.
  /// - Returns: whether the replacement was appended.
  package func carryOut(claimedLength: UInt64, isForced: Bool) throws -> Bool {
    try requireNoWitness()
    if node.base.isRecovering { try endRecoveryOfLog(claimedLength: claimedLength) }
    guard let replacement, objection == nil || isForced else { return false }
    // Only a member that has written can become an indexer, and a plain writer need never have.
    if node.base.local?.length == 0 { try node.appendVote(as: .repair) }
    let gate = FeatureGate(node, except: Set(lost))
    try WriteBatch.commit([replacement.operation], at: node, gate: gate, as: .repair)
    // An operation without effect is undone with the transaction, so that no other node ever sees it.
    let hadEffect = node.base.replacementStart?.key != replacement.system.key
    guard hadEffect else { throw Obstacle.lacksViews }
    if closesDatabase { try node.adopt(node.privacy().turned(private: true)) }
    return true
  }

  private func endRecoveryOfLog(claimedLength: UInt64) throws {
    guard claimedLength <= node.base.local?.length ?? 0 else { throw Obstacle.peerHasMoreOfLog }
    do { try node.appendVote(as: .repair) } catch let refusal as AppendRefusal where refusal.state == .recovering {
      throw Obstacle.logEndMissing
    }
  }
}

extension IndexerReplacement {
  var operation: DatabaseOperation { .replaceIndexers(indexers, systemKey: system.key, systemLength: system.length) }
}
