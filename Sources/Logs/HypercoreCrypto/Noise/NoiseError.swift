/// An error that ends a handshake. This side then closes the connection without telling the peer why.
public enum NoiseError: Error, Equatable, Sendable {
  /// A message is shorter than its pattern requires.
  case messageTooShort(needed: Int, found: Int)
  /// A key or payload does not authenticate: the peer has other keys, or the message was changed.
  case authenticationFailed
  /// A public key is not a point of the prime-order group.
  case invalidPoint
  /// The caller wrote or read out of turn, or after the end of the handshake.
  case outOfTurn
}

extension NoiseError: CustomStringConvertible {
  /// A one-line message.
  public var description: String {
    switch self {
    case .messageTooShort(let needed, let found):
      "Noise handshake failed: message of \(found) bytes, at least \(needed) expected"
    case .authenticationFailed: "Noise handshake failed: message does not authenticate"
    case .invalidPoint: "Noise handshake failed: invalid public key"
    case .outOfTurn: "Noise handshake failed: message out of turn"
    }
  }
}
