public import ByteCoding

/// The handshake in the OPEN of a frozen log's channel.
///
/// ```
/// fixed32 capability ‖ uint length
/// ```
public struct FrozenHandshake: Hashable, Sendable {
  /// Proves that the sender knows the log's key: a `SharedCapability` for its role on the secure stream.
  public var capability: Fixed32
  /// The length of the sender's copy.
  public var length: UInt64

  public init(capability: Fixed32, length: UInt64) {
    self.capability = capability
    self.length = length
  }
}

extension FrozenHandshake: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.fixed32(capability)
    writer.uint(length)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    capability = try reader.fixed32()
    length = try reader.uint()
  }
}

/// The types of the channel's messages. Their contents are those of the log's ordinary channel.
enum FrozenMessage: UInt64 {
  /// A `RequestMessage` for one block.
  case request = 0
  /// A `DataMessage` with that block and its siblings.
  case data = 1
  /// A ``NoDataMessage``: the block is not stored, or the sender cannot prove it.
  case noData = 2
}
