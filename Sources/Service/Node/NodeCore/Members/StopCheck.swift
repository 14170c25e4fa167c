package import ByteCoding

/// The answer to "may I stop this node?": whether signing and every version survive without a member. The check counts
/// only on nodes that are known to be up, so a doubt means no.
package struct StopCheck {
  private let live: LiveStatus
  private let localKey: Fixed32?
  private let indexerSets: [[Fixed32]]

  /// - Parameter indexerSets: lists of indexers that each need a majority. The lists differ while a change of the
  ///   indexers is not final.
  package init(_ live: LiveStatus, at localKey: Fixed32?, indexerSets: [[Fixed32]]) {
    self.live = live
    self.localKey = localKey
    self.indexerSets = indexerSets
  }

  /// Sentences that say why the member must keep running; none if it may stop.
  package func objections(to member: Fixed32) -> [String] {
    [objectionOfSigning(to: member), objectionOfReplicas(to: member)].compactMap(\.self)
  }

  private func objectionOfSigning(to member: Fixed32) -> String? {
    let voters = (live.nodes ?? []).filter { isCertainVoter($0, without: member) }.map(\.key)
    let quorums = indexerSets.map { Quorum(.after, $0, isUp: voters.contains) }
    guard let quorum = quorums.first(where: { !$0.isReached }) else { return nil }
    let certainVotes =
      switch quorum.up.count {
      case 0: "none is"
      case 1: "just 1 is"
      default: "just \(quorum.up.count) are"
      }
    return "signing needs \(quorum.needed) of \(quorum.indexers.count) indexers, and "
      + "without this member, \(certainVotes) known to be available"
  }

  /// Whether a node is known to be able to vote after a member has stopped.
  private func isCertainVoter(_ node: LiveStatus.Node, without member: Fixed32) -> Bool {
    let staysUp = node.key != member && node.presence == .up
    let canVote = node.voteObstacle == nil && node.parting == nil
    // An indirect route to this node may lead through the member that stops, unless that member is this node.
    let isDirect = (node.route ?? .direct) == .direct
    let staysReachable = member == localKey || isDirect
    return staysUp && canVote && staysReachable
  }

  private func objectionOfReplicas(to member: Fixed32) -> String? {
    guard let lastReplicas = live.lastReplicas else {
      return "this node does not know yet which members have which replicas"
    }
    guard let versions = lastReplicas[member] else { return nil }
    return "no other running member has a replica of \(versions)"
  }
}
