public import ByteCoding

/// A block of the encryption view: entropy from which block keys are derived.
///
/// Encoded as `type uint · payload optBuffer` (docs/reference/formats/autobase.md §2.7).
public struct EncryptionDescriptor: Sendable, Hashable {
  /// The type; always 0.
  public var type: UInt64
  /// The 32 bytes of entropy.
  public var payload: [UInt8]?

  public init(type: UInt64 = 0, payload: [UInt8]?) {
    self.type = type
    self.payload = payload
  }
}

extension EncryptionDescriptor: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint(type)
    writer.optionalBuffer(payload)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    type = try reader.uint()
    payload = try reader.optionalBuffer()
  }
}

/// The user data of a manifest of version 2.
///
/// Encoded as `version uint · flags uint {1: legacyBlocks, 2: namespace} [legacyBlocks uint] [namespace fixed32]`
/// (docs/reference/formats/autobase.md §2.7).
public struct ManifestData: Sendable, Hashable {
  /// The version; always 0.
  public var version: UInt64
  /// The number of blocks that are encrypted as under a manifest of version 1.
  public var legacyBlocks: UInt64
  /// The namespace from which an anchor's block key is derived.
  public var namespace: Fixed32?

  /// Creates user data.
  public init(version: UInt64 = 0, legacyBlocks: UInt64 = 0, namespace: Fixed32? = nil) {
    self.version = version
    self.legacyBlocks = legacyBlocks
    self.namespace = namespace
  }
}

extension ManifestData: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint(version)
    writer.uint(flags)
    if legacyBlocks > 0 { writer.uint(legacyBlocks) }
    if let namespace { writer.fixed32(namespace) }
  }

  private var flags: UInt64 { (legacyBlocks > 0 ? 1 : 0) | (namespace == nil ? 0 : 2) }

  public init(from reader: inout Reader) throws(DecodingError) {
    version = try reader.uint()
    let flags = try reader.uint()
    legacyBlocks = flags & 1 == 0 ? 0 : try reader.uint()
    namespace = flags & 2 == 0 ? nil : try reader.fixed32()
  }
}
