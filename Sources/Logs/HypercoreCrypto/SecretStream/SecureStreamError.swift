public import ByteCoding

/// An error that ends a secure stream. This side then closes the transport without telling the peer why.
public enum SecureStreamError: Error, Equatable, Sendable {
  /// The handshake failed.
  case handshake(NoiseError)
  /// The peer authenticated with an unexpected key.
  case unexpectedRemoteKey(expected: Fixed32, found: Fixed32)
  /// A frame announces more bytes than this side accepts at this point.
  case frameTooLong(limit: Int, found: Int)
  /// A header is not 56 bytes long.
  case invalidHeaderCount(Int)
  /// A header belongs to another stream.
  case invalidHeader
  /// A message frame has fewer than 17 bytes.
  case messageTooShort(Int)
  /// A message was changed, moved or made with another key.
  case authenticationFailed
  /// The caller sent a message that does not fit in a frame.
  case messageTooLong(limit: Int, found: Int)
}

extension SecureStreamError: CustomStringConvertible {
  /// A one-line message.
  public var description: String {
    switch self {
    case .handshake(let error): error.description
    case .unexpectedRemoteKey(let expected, let found):
      "the peer has the key \(KeyIdentifier.encode(found)), but the key "
        + "\(KeyIdentifier.encode(expected)) was expected"
    case .frameTooLong(let limit, let found):
      "the peer announced a message of \(found) bytes, but at most \(limit) "
        + "bytes are allowed at this stage of the connection"
    case .invalidHeaderCount(let count): "Invalid header message received: \(count) bytes"
    case .invalidHeader: "Invalid header received: it belongs to another stream"
    case .messageTooShort(let count): "Invalid message received: \(count) bytes"
    case .authenticationFailed: "Invalid message received: it does not authenticate"
    case .messageTooLong(let limit, let found):
      "cannot send a message of \(found) bytes, because the limit is \(limit) bytes"
    }
  }
}
