import ByteCoding

/// Carries *requests for votes*, by which a node tells the indexers that somebody waits for a signature
/// (docs/internals/adr/0063-votes-on-demand.md). A request names nothing, and a lost one only delays votes.
extension CardExchange {
  /// How many nodes may pass a request on.
  private static let mostHops: UInt64 = 3

  /// Asks this node and its peers to vote at once.
  package func requestVotes(now: UInt64) {
    noteVoteRequest(now: now)
    // In the usual cluster, every node is a peer of all others, and no peer need pass anything on.
    let hasFarNodes = table.writers.contains { isIndirect($0, now) }
    sendVoteRequest(hops: hasFarNodes ? Self.mostHops : 0, except: nil)
  }

  func receivedVoteRequest(hops: UInt64, from source: CardPeer, now: UInt64) {
    noteVoteRequest(now: now)
    guard hops > 0, passedVoteRequests.admits(now: now) else { return }
    sendVoteRequest(hops: min(hops, Self.mostHops) - 1, except: source)
  }

  /// Counts a request. The question of a quorum read is a request, too, since a fresh read waits for signatures.
  func noteVoteRequest(now: UInt64) {
    guard notedVoteRequests.admits(now: now) else { return }
    voteRequestCount += 1
    onVoteRequest()
  }

  private func sendVoteRequest(hops: UInt64, except source: CardPeer?) {
    for peer in peers where peer !== source { peer.send(.voteRequest) { $0.uint(hops) } }
  }
}

/// Drops requests for votes that closely follow another one, which still counts at the indexers.
package struct VoteRequestFilter {
  /// A request passes up to three filters on its way to a direct peer, and counts for longer than they can drop the next ones.
  private static let gapMilliseconds: UInt64 = 40

  private var nextTime: UInt64 = 0

  package init() {}

  package mutating func admits(now: UInt64) -> Bool {
    guard now >= nextTime else { return false }
    nextTime = now + Self.gapMilliseconds
    return true
  }
}
