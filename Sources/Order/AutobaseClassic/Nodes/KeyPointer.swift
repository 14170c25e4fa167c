public import ByteCoding

/// A reference to a key in the same log: key number ``offset`` in the list of keys of block ``seq``.
///
/// Encoded as `seq uint, offset uint`.
public struct KeyPointer: Hashable, Sendable {
  /// The block that contains the key.
  public var seq: UInt64
  /// The position in that block's list of keys.
  public var offset: UInt64

  public init(seq: UInt64, offset: UInt64) {
    self.seq = seq
    self.offset = offset
  }
}

extension KeyPointer: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint(seq)
    writer.uint(offset)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    seq = try reader.uint()
    offset = try reader.uint()
  }
}

/// An element of a clock in a block with key pointers.
///
/// Encoded as `pointer, seq uint`.
public struct PointedClockEntry: Hashable, Sendable {
  /// The pointer to the key of the input.
  public var pointer: KeyPointer
  /// The sequence number of the newest covered entry.
  public var seq: UInt64

  public init(pointer: KeyPointer, seq: UInt64) {
    self.pointer = pointer
    self.seq = seq
  }

  static let minimumSize = 3
}

extension PointedClockEntry: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.value(pointer)
    writer.uint(seq)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    pointer = try reader.value()
    seq = try reader.uint()
  }
}
