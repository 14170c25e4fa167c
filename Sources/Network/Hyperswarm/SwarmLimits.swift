/// The limits of a swarm; times are in milliseconds.
package enum SwarmLimits {
  /// The most peers that a node remembers from its searches.
  package static let foundCount = 256
  /// With this many connections and attempts, a node dials only named peers.
  package static let connectionCount = 64
  /// The most attempts at a time to reach peers that were found.
  package static let parallelCount = 3
  /// After this time an attempt makes room for another one. Peers that are gone stay announced for many minutes, and must
  /// not hold up the others.
  package static let patience: UInt64 = 1_000
  /// The first attempt comes within this time, so that nodes that start together seldom dial each other at once.
  package static let firstWait: UInt64 = 250
  /// A connection that has lasted this long resets the count of failures.
  package static let stablePeriod: UInt64 = 10_000
  /// How long a peer that was connected is dialled after it was last seen: a little longer than the time between two
  /// searches. When the network between two nodes fails, each would otherwise wait for the other.
  package static let memory: UInt64 = 780_000
  /// The longest wait between these attempts.
  package static let longestWait: UInt64 = 15_000
  /// A connection that opens this soon after another one may have been dialled before it.
  package static let crossingPeriod: UInt64 = 20_000
  /// How long a peer that has dialled again may take to confirm data on the old connection.
  package static let answerPeriod: UInt64 = 2_000
  /// How long a peer may take to choose between two connections.
  package static let choicePeriod: UInt64 = 5_000
}
