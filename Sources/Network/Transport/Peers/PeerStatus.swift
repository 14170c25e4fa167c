/// The state of the connection to a peer that a node wants to stay connected to.
public struct PeerStatus: Sendable, Equatable {
  /// The state of the connection.
  public enum State: Sendable, Equatable {
    /// Connected for that long. When the peer started the connection, `isOutgoing` is false and `address` is where it
    /// connects from.
    case connected(milliseconds: UInt64, address: TransportAddress, isOutgoing: Bool)
    /// Trying to connect for that long.
    case connecting(milliseconds: UInt64)
    /// Will try again after that time. `because` is the reason of the last failure; nil before the first attempt.
    case waiting(milliseconds: UInt64, because: TransportError?)
    /// No longer connecting, because the node is shutting down.
    case stopped
  }

  public let peer: PeerAddress
  /// The state of the connection.
  public let state: State
  /// The number of connections made so far.
  public let connectionCount: Int
}

extension PeerStatus: CustomStringConvertible {
  /// The state as one line of text for people.
  public var description: String {
    switch state {
    case .connected(let time, let address, let isOutgoing):
      isOutgoing ? "connected for \(time / 1_000) s" : "connected for \(time / 1_000) s, from \(address)"
    case .connecting: "connecting"
    case .waiting(_, nil): "about to connect"
    case .waiting(let time, let reason?): "connecting again in \((time + 999) / 1_000) s: \(reason)"
    case .stopped: "stopped"
    }
  }
}
