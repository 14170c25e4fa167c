internal import Glibc
public import HypercoreCrypto
internal import NIOCore
public import Protomux

/// Why a connection or listener ended or could not be made.
public enum TransportError: Error, Equatable, Sendable {
  /// The address could not be reached.
  case connectFailed(TransportAddress, reason: String)
  /// The server did not answer in time.
  case connectTimeout(TransportAddress, milliseconds: UInt64)
  /// The system did not allow listening on the address.
  case listenFailed(TransportAddress, reason: String)
  /// The peer did not prove its key in time.
  case handshakeTimeout(milliseconds: UInt64)
  /// The peer sent nothing for too long.
  case idleTimeout(milliseconds: UInt64)
  /// The secure stream failed.
  case secureStream(SecureStreamError)
  /// The muxer failed.
  case muxer(ProtomuxError)
  /// The peer closed the connection.
  case closedByPeer
  /// This side closed the connection.
  case closed
  /// The peer's key is not admitted.
  case notAdmitted
  /// Another connection with the same peer is kept.
  case duplicate
  /// The peer does not read the output that it asked for.
  case tooMuchOutput(limit: Int)
  /// The connections together hold too many bytes of incomplete frames.
  case tooMuchInput(limit: Int)
  /// The system reported an error.
  case system(String)

  init(_ error: any Error) {
    switch error {
    case let error as TransportError: self = error
    case let error as SecureStreamError: self = .secureStream(error)
    case let error as ProtomuxError: self = .muxer(error)
    default: self = .system(TransportError.text(of: error))
    }
  }

  /// Whether the other side has said nothing in time. It may only stand still.
  package var isTimeout: Bool {
    switch self {
    case .connectTimeout, .handshakeTimeout, .idleTimeout: true
    default: dhtFailure == .noAnswer || dhtFailure == .unreachable
    }
  }

  /// Whether a network that is down would explain it.
  package var isOutage: Bool {
    guard case .connectFailed(_, let reason) = self else { return isTimeout }
    return isTimeout || dhtFailure == .noNodes || [ENETUNREACH, EHOSTUNREACH].map(Self.text).contains(reason)
  }

  /// The system's text for an error number, beginning in lower case like all our messages.
  static func text(of code: Int32) -> String {
    let text = String(cString: strerror(code))
    return text.prefix(1).lowercased() + text.dropFirst()
  }

  package static func text(of error: any Error) -> String {
    if let error = error as? IOError, error.errnoCode != 0 { return text(of: error.errnoCode) }
    return switch error {
    case is SocketAddressError.UnknownHost: "no such host"
    case SocketAddressError.unsupported: "no usable address"
    case let error as SocketFile.Failure: error.description
    case SocketAddressError.unixDomainSocketPathTooLong: "the path is too long for a socket"
    default: String(describing: error)
    }
  }
}

extension TransportError: CustomStringConvertible {
  /// The error as one line of text for people.
  public var description: String {
    switch self {
    case .connectFailed(.dht, let reason): dhtFailure?.description ?? reason
    case .connectTimeout(.dht, let time): "connecting to the server through the DHT timed out after \(time) ms"
    case .connectFailed(let address, let reason): "cannot connect to \(address): \(reason)"
    case .connectTimeout(let address, let time): "cannot connect to \(address): no answer within \(time) ms"
    case .listenFailed(let address, let reason): "cannot listen on \(address): \(reason)"
    case .handshakeTimeout(let time): "the handshake timed out after \(time) ms"
    case .idleTimeout(let time): "the connection timed out: nothing was received for \(time) ms"
    case .secureStream(let error): error.description
    case .muxer(let error): error.description
    case .closedByPeer: "the other side closed the connection"
    case .closed: "the connection was closed"
    case .notAdmitted: "the other side's key is not allowed to connect"
    case .duplicate: "closed as a duplicate of another connection to the same peer"
    case .tooMuchOutput(let limit):
      "the other side reads too slowly: more than \(limit) bytes are waiting to be sent to it"
    case .tooMuchInput(let limit):
      "too much data is arriving at once: the buffers for incomplete messages exceed their limit of \(limit) bytes"
    case .system(let text): text
    }
  }
}
