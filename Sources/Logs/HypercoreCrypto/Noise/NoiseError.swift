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
      "the encryption handshake failed: the peer's message has \(found) bytes, but at least \(needed) are required"
    case .authenticationFailed:
      "the encryption handshake failed: the peer uses other keys than expected, or its message was changed in transit"
    case .invalidPoint: "the encryption handshake failed: a public key is invalid"
    case .outOfTurn: "the encryption handshake failed: its steps were taken in the wrong order"
    }
  }
}
