public import ByteCoding

/// A signature over the first ``length`` blocks of a view core.
///
/// Encoded as `signature fixed64, length uint` (docs/reference/formats/autobase.md §2.1).
public struct IndexCheckpoint: Sendable, Hashable {
  /// The 64 bytes of the Ed25519 signature of the tree at ``length``.
  public var signature: [UInt8]
  /// The number of signed blocks.
  public var length: UInt64

  /// Creates a checkpoint for `length` blocks.
  public init(signature: [UInt8], length: UInt64) {
    self.signature = signature
    self.length = length
  }
}

extension IndexCheckpoint: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.fixed64(signature)
    writer.uint(length)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    signature = try reader.fixed64()
    length = try reader.uint()
  }
}

/// A checkpoint of one view core, either inline or as a pointer to an earlier block of the same writer.
///
/// Encoded as `flags u8 {1: pointer, 2: inline} [pointer uint] [checkpoint]` (docs/reference/formats/autobase.md §2.1).
public struct Checkpointer: Sendable, Hashable {
  /// How many blocks back the inline checkpoint is; 0 when it is in this block.
  public var pointer: UInt64
  /// The checkpoint, if it is in this block.
  public var checkpoint: IndexCheckpoint?

  /// Creates a pointer, or an inline checkpoint when `pointer` is 0.
  public init(pointer: UInt64 = 0, checkpoint: IndexCheckpoint? = nil) {
    self.pointer = pointer
    self.checkpoint = checkpoint
  }

  /// Decodes the form of oplog versions 0 and 1: `pointer uint`, and the checkpoint when the pointer is 0.
  init(legacyFrom reader: inout Reader) throws(DecodingError) {
    pointer = try reader.uint()
    checkpoint = pointer == 0 ? try reader.value() : nil
  }

  static func legacyList(from reader: inout Reader) throws(DecodingError) -> [Checkpointer] {
    var list: [Checkpointer] = []
    for _ in 0..<(try reader.count()) { list.append(try Checkpointer(legacyFrom: &reader)) }
    return list
  }
}

extension Checkpointer: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint8((pointer > 0 ? 1 : 0) | (checkpoint == nil ? 0 : 2))
    if pointer > 0 { writer.uint(pointer) }
    if let checkpoint { writer.value(checkpoint) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    let flags = try reader.uint8()
    pointer = flags & 1 == 0 ? 0 : try reader.uint()
    checkpoint = flags & 2 == 0 ? nil : try reader.value()
  }
}

/// An indexer's signatures: one ``Checkpointer`` for each signed core (docs/reference/formats/autobase.md §2.2).
///
/// Encoded as `flags uint {1: system, 2: encryption, 4: user} [system] [encryption] [user array]`, framed in messages.
public struct Checkpoint: Sendable, Hashable {
  /// The checkpoint of the system core; nil until the writer first signs it.
  public var system: Checkpointer?
  /// The checkpoint of the encryption core.
  public var encryption: Checkpointer?
  /// The checkpoints of the user views, in the order of the system's view list; nil until the writer first signs one.
  public var user: [Checkpointer]?

  /// Creates a checkpoint from its parts.
  public init(system: Checkpointer? = nil, encryption: Checkpointer? = nil, user: [Checkpointer]? = nil) {
    self.system = system
    self.encryption = encryption
    self.user = user
  }
}

extension Checkpoint: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint(flags)
    if let system { writer.value(system) }
    if let encryption { writer.value(encryption) }
    if let user { writer.array(user) }
  }

  private var flags: UInt64 {
    (system == nil ? 0 : 1) | (encryption == nil ? 0 : 2) | (user == nil ? 0 : 4)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    let flags = try reader.uint()
    system = flags & 1 == 0 ? nil : try reader.value()
    encryption = flags & 2 == 0 ? nil : try reader.value()
    user = flags & 4 == 0 ? nil : try reader.array()
  }
}
