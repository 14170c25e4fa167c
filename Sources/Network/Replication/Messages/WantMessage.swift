public import ByteCoding

/// Asks which blocks of a range the receiver has, and for later changes. As *unwant*, it ends this.
///
/// ```
/// uint start ‖ uint length ‖ [uint flags (1 any), only when not zero]
/// ```
///
/// Source: docs/reference/formats/wire.md §5.1, §6.4.
public struct WantMessage: Hashable, Sendable {
  /// Index of the first block.
  public var start: UInt64
  /// Number of blocks.
  public var length: UInt64
  /// Whether one block of the range is enough.
  public var any: Bool

  public init(start: UInt64, length: UInt64, any: Bool = false) {
    self.start = start
    self.length = length
    self.any = any
  }
}

extension WantMessage: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint(start)
    writer.uint(length)
    if any { writer.uint(1) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    start = try reader.uint()
    length = try reader.uint()
    any = reader.remaining > 0 ? try reader.uint() & 1 != 0 : false
  }
}
