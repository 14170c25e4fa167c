/// Limits and timeouts of connections. All of them are finite.
public struct TransportSettings: Sendable {
  /// The time to make a connection, on the side that connects.
  public var connectTimeoutMilliseconds: UInt64 = 10_000
  /// The time from the connection until the peer has proved its key.
  public var handshakeTimeoutMilliseconds: UInt64 = 10_000
  /// The time without a byte from the peer, while neither side waits for an answer. Keep-alives count as bytes.
  public var idleTimeoutMilliseconds: UInt64 = 60_000
  /// The time without a byte from this side after which it sends an empty message.
  public var keepAliveMilliseconds: UInt64 = 5_000
  /// The number of connections at a time; more are closed at once.
  public var maximumConnectionCount = 1_024
  /// The number of connections at a time whose peer has not proved its key yet; more are closed at once.
  public var maximumHandshakeCount = 256
  /// The longest frame that is accepted, in bytes. The largest block of a log needs nearly as much as the format
  /// allows.
  public var maximumFrameByteCount = 0xff_ffff
  /// The bytes of incomplete frames of all connections together. The connection that exceeds the limit is dropped.
  public var maximumBufferedByteCount = 256 << 20
  /// The bytes of output that a peer may leave unread before this side stops reading from it.
  public var writeHighWatermarkByteCount = 1 << 20
  /// The bytes of output that a peer may leave unread before the connection is dropped.
  public var maximumOutputByteCount = 64 << 20
  /// The most bytes that one read takes from a socket that this side has connected. A connection keeps four such buffers.
  package var readByteCount = 65_536
  /// For how long attempts to connect are repeated that only timed out.
  package var persistenceMilliseconds: UInt64 = 0
  /// The time to make a connection through a random NAT, if that is longer than the usual one.
  package var punchMilliseconds: UInt64 = 0
  /// Whether a server at a socket may prove another key than the one that was asked for.
  package var acceptsAnyKey = false
  /// Called on the event loop of a listener when a caller has hung up after it was shown this side's key, and before it
  /// has shown its own. A caller does so if it expects another key.
  package var onKeyRejected: (@Sendable () -> Void)?

  /// The default settings.
  public init() {}

  /// When a keep-alive is due: up to a fifth early, so that those of all connections share one wake-up a second.
  func keepAliveTime(after lastWrite: UInt64) -> UInt64 {
    let time = lastWrite + keepAliveMilliseconds
    return time - time % max(1, keepAliveMilliseconds / 5)
  }
}

extension TransportSettings {
  /// The usual settings, but without waiting longer for a connection than the user wants to wait.
  package init(patienceMilliseconds time: UInt64) {
    self.init()
    connectTimeoutMilliseconds = min(connectTimeoutMilliseconds, time)
    handshakeTimeoutMilliseconds = min(handshakeTimeoutMilliseconds, time)
    punchMilliseconds = time
  }
}
