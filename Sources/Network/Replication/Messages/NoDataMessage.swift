public import ByteCoding

/// Cancels a request: `uint request`. The answer may still arrive if it is already on its way.
///
/// Source: docs/reference/formats/wire.md §5.1.
public struct CancelMessage: Hashable, Sendable {
  /// The id of the request.
  public var request: UInt64

  /// Creates a message that cancels the request with this id.
  public init(request: UInt64) { self.request = request }
}

extension CancelMessage: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) { writer.uint(request) }
  public init(from reader: inout Reader) throws(DecodingError) { request = try reader.uint() }
}

/// Refuses a request: `uint request ‖ uint flags (1 reason present) ‖ [uint reason]`.
///
/// Old implementations, which know no reasons, omit the flags as well.
///
/// Source: docs/reference/formats/wire.md §5.1.
public struct NoDataMessage: Hashable, Sendable {
  /// Why the sender refuses the request.
  public struct Reason: Hashable, Sendable, RawRepresentable {
    /// The number on the wire.
    public let rawValue: UInt64
    /// Creates a reason from its number. Receivers treat unknown numbers like ``none``.
    public init(rawValue: UInt64) { self.rawValue = rawValue }
    /// No reason was given.
    public static let none = Reason(rawValue: 0)
    /// The block is not stored, or the log is at another fork.
    public static let notAvailable = Reason(rawValue: 1)
    /// The request is not valid for this log.
    public static let invalidRequest = Reason(rawValue: 2)
  }

  /// The id of the request.
  public var request: UInt64
  /// Why the sender refuses the request.
  public var reason: Reason

  /// Creates a refusal of the request with this id.
  public init(request: UInt64, reason: Reason) {
    self.request = request
    self.reason = reason
  }
}

extension NoDataMessage: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint(request)
    writer.uint(reason == .none ? 0 : 1)
    if reason != .none { writer.uint(reason.rawValue) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    request = try reader.uint()
    reason = .none
    guard reader.remaining > 0 else { return }
    if try reader.uint() & 1 != 0 { reason = Reason(rawValue: try reader.uint()) }
  }
}
