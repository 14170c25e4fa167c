package import ByteCoding

/// Answers "may I stop this node?": whether signing and every version survive without a member. It counts only on nodes
/// that are known to be up, so a doubt means no.
package struct StopCheck {
  private let live: LiveStatus
  private let localKey: Fixed32?
  private let indexerSets: [[Fixed32]]

  /// - Parameter indexerSets: each needs a majority. They differ while a change of the indexers is not final.
  /// - Returns: nil if the running node is of a release that tells too little.
  package init?(_ live: LiveStatus, at localKey: Fixed32?, indexerSets: [[Fixed32]]) {
    guard live.tellsOfReplicas else { return nil }
    (self.live, self.localKey, self.indexerSets) = (live, localKey, indexerSets)
  }

  /// Sentences that say why the member must keep running; none if it may stop.
  package func objections(to member: Fixed32) -> [String] {
    let voters = (live.nodes ?? []).filter { node in
      // An indirect route may lead through that member.
      node.key != member && node.presence == .up && node.voteObstacle == nil && node.parting == nil
        && (member == localKey || node.route ?? .direct == .direct)
    }.map(\.key)
    let signing = indexerSets.map { Quorum(.after, $0, isUp: voters.contains) }.first { !$0.isReached }.map {
      "signing needs \($0.needed) of \($0.indexers.count) votes, and without it "
        + ($0.up.isEmpty ? "none is" : $0.up.count == 1 ? "just 1 is" : "just \($0.up.count) are") + " certain"
    }
    let replicas =
      live.lastReplicas.map { $0[member].map { "no other member that is up has a replica of \($0)" } }
      ?? "this node does not know yet who has which replicas"
    return [signing, replicas].compactMap(\.self)
  }
}
