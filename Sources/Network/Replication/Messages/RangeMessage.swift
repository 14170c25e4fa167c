public import ByteCoding

/// Announces blocks that the sender has stored or dropped.
///
/// ```
/// uint flags (1 drop, 2 the length is 1 and left out) ‖ uint start ‖ [uint length]
/// ```
///
/// Source: docs/reference/formats/wire.md §5.1, §6.4.
public struct RangeMessage: Hashable, Sendable {
  /// Whether the sender has dropped the blocks.
  public var drop: Bool
  /// Index of the first block.
  public var start: UInt64
  /// Number of blocks.
  public var length: UInt64

  public init(drop: Bool = false, start: UInt64, length: UInt64) {
    self.drop = drop
    self.start = start
    self.length = length
  }
}

extension RangeMessage: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint((drop ? 1 : 0) | (length == 1 ? 2 : 0))
    writer.uint(start)
    if length != 1 { writer.uint(length) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    let flags = try reader.uint()
    drop = flags & 1 != 0
    start = try reader.uint()
    length = flags & 2 != 0 ? 1 : try reader.uint()
  }
}
