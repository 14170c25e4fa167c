/// What happened to a stream.
public enum UDXEvent {
  /// Bytes arrived. The next event of this kind comes after ``UDXStream/read(_:)``.
  case readable(UDXStream)
  /// A message without order arrived.
  case message(UDXStream, [UInt8])
  /// The bytes that wait to be sent became no more than ``UDXSettings/lowWatermarkByteCount``.
  case outputTaken(UDXStream)
  /// The peer ended its direction, and everything before that was read.
  case ended(UDXStream)
  /// Everything that was sent on the path before ``UDXStream/move(to:)`` has arrived.
  case moved(UDXStream)
  /// The stream is gone: without an error after both sides ended it. Nothing follows. A stream that this side destroyed
  /// has no events any more, not even this one.
  case closed(UDXStream, UDXError?)
}

/// Why a stream broke.
public enum UDXError: Error, Equatable, Sendable {
  /// The peer has forgotten the stream.
  case reset
  /// The peer has not acknowledged a packet for about 13 seconds.
  case timedOut
}

extension UDXError: CustomStringConvertible {
  /// One line for people.
  public var description: String {
    switch self {
    case .reset: "the peer has reset the stream"
    case .timedOut: "the peer no longer answers"
    }
  }
}

/// Limits of streams.
public struct UDXSettings: Sendable {
  /// The bytes that one stream keeps for its reader and after gaps: the window that the peer is told.
  public var windowByteCount = 4 << 20
  /// The same for all streams together. Each may keep ``UDXStream/reservedByteCount`` bytes whatever the others keep.
  public var maximumInputByteCount = 256 << 20
  /// When at most this many bytes wait to be sent, the writer is told.
  public var lowWatermarkByteCount = 128 << 10
  /// The time for which data is kept that arrived before the stream was connected.
  public var earlyDataMilliseconds: UInt64 = 10_000

  /// The default settings.
  public init() {}
}
