public import ByteCoding

/// Says which blocks the sender has: bit i of word w stands for block start + 32·w + i.
///
/// ```
/// uint start (a multiple of 32) ‖ uint word count ‖ words, each 32 bits little-endian
/// ```
///
/// Source: docs/reference/formats/wire.md §5.1.
public struct BitfieldMessage: Hashable, Sendable {
  /// Index of the first block.
  public var start: UInt64
  /// One bit for each block, 32 in a word.
  public var words: [UInt32]

  /// Creates a message for the blocks from `start` on.
  public init(start: UInt64, words: [UInt32]) {
    self.start = start
    self.words = words
  }
}

extension BitfieldMessage: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint(start)
    writer.integers(words)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    start = try reader.uint()
    words = try reader.integers()
  }
}
