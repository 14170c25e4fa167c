public import ByteCoding

/// The handshake in the OPEN of a log's channel. It proves that the sender knows the log's key, and lists its features.
///
/// ```
/// uint flags (1 seeks with padding) ‖ fixed32 capability
/// ```
///
/// Source: docs/reference/formats/wire.md §5.
public struct HandshakeMessage: Hashable, Sendable {
  /// Whether the sender understands seek requests with padding.
  public var seeks: Bool
  /// The `ReplicationCapability` for the sender's role on the secure stream.
  public var capability: Fixed32

  public init(seeks: Bool = true, capability: Fixed32) {
    self.seeks = seeks
    self.capability = capability
  }
}

extension HandshakeMessage: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint(seeks ? 1 : 0)
    writer.fixed32(capability)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    seeks = try reader.uint() & 1 != 0
    capability = try reader.fixed32()
  }
}
