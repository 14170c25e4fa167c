/// How soon a peer is dialled again, and before which others, by the reference's rules
/// (docs/reference/formats/hyperdht.md §10.1).
package struct PeerRank {
  /// Whether the program has named the peer. Otherwise a search has found it.
  package var isNamed: Bool
  /// Whether there was ever a connection with the peer.
  package var isProven = false
  /// Whether the program has refused the peer.
  package var isBanned = false
  /// Attempts that failed and connections that ended since the last stable one.
  package var failureCount = 0

  package init(isNamed: Bool) { self.isNamed = isNamed }

  /// The waits between two attempts, in milliseconds.
  package static let waits: [UInt64] = [1_000, 5_000, 15_000, 600_000]
  private static let retryCount = 3

  /// The failures that decide the priority. A named peer is never given up, so it stays at the last retry.
  package var countedFailures: Int { isNamed ? min(failureCount, Self.retryCount) : failureCount }

  private var isGivenUp: Bool { isBanned || countedFailures > Self.retryCount }

  /// From 1 to 4, the highest first; nil when the peer is given up.
  package var priority: Int? { isGivenUp ? nil : [2, 4, 3, 1][countedFailures] }

  /// The longest wait before the next attempt; nil when the peer is given up.
  package var wait: UInt64? {
    if isGivenUp { return nil }
    if failureCount > Self.retryCount { return Self.waits.last }
    return Self.waits[min(isProven ? max(failureCount - 1, 0) : failureCount, 2)]
  }
}
