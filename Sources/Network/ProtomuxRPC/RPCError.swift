/// Why a call failed, as the peer reported it or as this side found.
public struct RPCError: Error, Hashable, Sendable {
  /// The kind of failure.
  public enum Code: String, Hashable, Sendable {
    /// The peer has no such method.
    case unknownMethod = "UNKNOWN_METHOD"
    /// The method failed; the cause says how.
    case requestError = "REQUEST_ERROR"
    /// The method could not read the request's value.
    case decodeError = "DECODE_ERROR"
    /// The method's result could not be written.
    case encodeError = "ENCODE_ERROR"
    /// No response arrived in time. Whether the request was carried out is unknown.
    case timeoutExceeded = "TIMEOUT_EXCEEDED"
    /// The channel or connection closed, or was never accepted. Whether the request was carried out is unknown,
    /// unless the message says that the channel was rejected.
    case channelClosed = "CHANNEL_CLOSED"
    /// This side closed the channel without waiting for its calls.
    case channelDestroyed = "CHANNEL_DESTROYED"

    var isOnWire: Bool {
      switch self {
      case .unknownMethod, .requestError, .decodeError, .encodeError: true
      case .timeoutExceeded, .channelClosed, .channelDestroyed: false
      }
    }
  }

  /// The error that caused the failure.
  public struct Cause: Hashable, Sendable {
    /// The message for people.
    public var message: String
    /// A code for programs.
    public var code: String?
    /// What the error refers to, such as the id under which the server logged it.
    public var context: String?

    public init(_ message: String, code: String? = nil, context: String? = nil) {
      self.message = message
      self.code = code
      self.context = context
    }
  }

  /// The kind of failure; nil when the peer sent no known code.
  public var code: Code?
  /// The message for people, without the code.
  public var message: String
  /// The error that caused the failure.
  public var cause: Cause?

  public init(_ code: Code?, _ message: String, cause: Cause? = nil) {
    self.code = code
    self.message = message
    self.cause = cause
  }

  /// The error for a method that the server does not have.
  public static func unknownMethod(_ method: String) -> RPCError {
    RPCError(.unknownMethod, "Unknown method '\(method)'")
  }

  /// The error for a method that failed.
  public static func requestFailed(_ cause: Cause) -> RPCError {
    RPCError(.requestError, "Request failed", cause: cause)
  }

  /// The error for a request whose value the method could not read.
  public static func undecodable(_ cause: Cause) -> RPCError {
    RPCError(.decodeError, "Could not decode request", cause: cause)
  }

  /// The error for a result that could not be written.
  public static func unencodable(_ cause: Cause) -> RPCError {
    RPCError(.encodeError, "Could not encode response", cause: cause)
  }

  /// The error for a call without a response in that time.
  public static func timeout(milliseconds: UInt64) -> RPCError {
    RPCError(.timeoutExceeded, "timeout of \(milliseconds)ms exceeded")
  }

  /// The error of calls on a closed channel.
  public static let closed = RPCError(.channelClosed, "channel closed")
  /// The error of calls on a channel that this side destroyed.
  public static let destroyed = RPCError(.channelDestroyed, "channel destroyed")
  /// The error of calls on a channel that the peer has refused to open. It has not carried them out.
  package static let rejected = RPCError(
    .channelClosed, "the server rejected the RPC channel, so no call was carried out")
  /// The error of a call whose task was cancelled.
  package static let cancelled = RPCError(.channelDestroyed, "the task was cancelled")
}

extension RPCError: CustomStringConvertible {
  /// One line for people: the code, a colon, the message. They are those of the cause if there is one, since that says more.
  public var description: String {
    let text = cause?.message ?? message
    return (cause?.code ?? code?.rawValue).map { "\($0): \(text)" } ?? text
  }
}
