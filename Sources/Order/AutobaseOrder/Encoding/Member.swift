public import ByteCoding

/// The record of one writer in the system view.
///
/// Encoded as `flags uint {1: isIndexer, 2: isRemoved} · length uint` (docs/reference/formats/autobase.md §2.5).
public struct Member: Sendable, Hashable {
  /// Whether the writer's nodes are votes.
  public var isIndexer: Bool
  /// Whether the writer was removed, or was never a member.
  public var isRemoved: Bool
  /// The number of its nodes that were applied.
  public var length: UInt64

  /// Creates a member's record.
  public init(isIndexer: Bool, isRemoved: Bool, length: UInt64) {
    self.isIndexer = isIndexer
    self.isRemoved = isRemoved
    self.length = length
  }
}

extension Member: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint(flags)
    writer.uint(length)
  }

  private var flags: UInt64 { (isIndexer ? 1 : 0) | (isRemoved ? 2 : 0) }

  public init(from reader: inout Reader) throws(DecodingError) {
    let flags = try reader.uint()
    isIndexer = flags & 1 != 0
    isRemoved = flags & 2 != 0
    length = try reader.uint()
  }
}
