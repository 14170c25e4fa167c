package import ByteCoding

/// A peer that a swarm stays connected to.
package final class SwarmPeer<Connection: SwarmConnection> {
  package enum State {
    /// The swarm is not running, or the peer is banned.
    case idle
    case waiting(until: UInt64, because: Connection.Failure?)
    case connecting(since: UInt64)
    case connected(Connection, since: UInt64)
  }

  /// A second connection, which takes over if the first one ends before the deadline.
  struct Spare {
    let connection: Connection
    let deadline: UInt64
  }

  package let key: Fixed32
  package internal(set) var rank: PeerRank
  package internal(set) var state = State.idle
  /// Connections made so far, by either side. One that replaces another does not count.
  package internal(set) var connectionCount = 0
  var spare: Spare?
  /// When the peer was last connected, or named by a search.
  var lastSeen: UInt64 = 0

  init(_ key: Fixed32, isNamed: Bool) {
    self.key = key
    rank = PeerRank(isNamed: isNamed)
  }

  package var connection: Connection? { if case .connected(let connection, _) = state { connection } else { nil } }
  var dueTime: UInt64? { if case .waiting(let time, _) = state { time } else { nil } }
  var dialTime: UInt64? { if case .connecting(let time) = state { time } else { nil } }
}
