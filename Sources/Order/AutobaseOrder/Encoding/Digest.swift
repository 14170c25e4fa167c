public import ByteCoding

/// Tells which system core a writer uses: the core's key, or a pointer to the writer's block with the key.
///
/// Encoded as `flags uint {1: pointer, 2: key} [pointer uint] [key fixed32]` (docs/reference/formats/autobase.md §2.1).
public struct Digest: Sendable, Hashable {
  /// How many blocks back the key is; 0 when it is in this block.
  public var pointer: UInt64
  /// The key of the system core, if it is in this block.
  public var key: Fixed32?

  /// Creates a pointer, or an inline key when `pointer` is 0.
  public init(pointer: UInt64 = 0, key: Fixed32? = nil) {
    self.pointer = pointer
    self.key = key
  }

  /// Decodes the form of oplog version 1: `pointer uint`, and the key when the pointer is 0.
  init(legacyFrom reader: inout Reader) throws(DecodingError) {
    pointer = try reader.uint()
    key = pointer == 0 ? try reader.fixed32() : nil
  }
}

extension Digest: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint(flags)
    if pointer > 0 { writer.uint(pointer) }
    if let key { writer.fixed32(key) }
  }

  private var flags: UInt64 { (pointer > 0 ? 1 : 0) | (key == nil ? 0 : 2) }

  public init(from reader: inout Reader) throws(DecodingError) {
    let flags = try reader.uint()
    pointer = flags & 1 == 0 ? 0 : try reader.uint()
    key = flags & 2 == 0 ? nil : try reader.fixed32()
  }
}
