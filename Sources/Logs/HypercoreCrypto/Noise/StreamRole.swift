/// A side of a connection. The role decides keys, constants and the order of the handshake.
public enum StreamRole: Sendable, Hashable {
  /// The side that connects and sends first.
  case initiator
  /// The side that accepts the connection.
  case responder

  /// The role of the peer.
  public var opposite: StreamRole { self == .initiator ? .responder : .initiator }
}
