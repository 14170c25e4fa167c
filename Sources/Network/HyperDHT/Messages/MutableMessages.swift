public import ByteCoding

/// A signed value, as a node returns it.
///
/// ```
/// uint seq ‖ buffer value ‖ fixed64 signature
/// ```
///
/// Source: docs/reference/formats/hyperdht.md §3.1.
public struct MutableValue: Sendable, Hashable {
  /// The version: a later value has a higher one.
  public var seq: UInt64
  public var value: [UInt8]
  /// 64 bytes, see ``MutableSignable``.
  public var signature: [UInt8]

  /// Creates a value. A signature has 64 bytes.
  public init(seq: UInt64, value: [UInt8], signature: [UInt8]) {
    precondition(signature.count == 64, "a signature has 64 bytes")
    self.seq = seq
    self.value = value
    self.signature = signature
  }
}

extension MutableValue: CompactCodable {
  public func measure(_ size: inout Size) {
    size.uint(seq)
    size.buffer(value)
    size.fixed64()
  }

  public func encode(into writer: inout Writer) {
    writer.uint(seq)
    writer.buffer(value)
    writer.fixed64(signature)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    seq = try reader.uint()
    value = try reader.buffer()
    signature = try reader.fixed64()
  }
}

/// The value of a MUTABLE_PUT: the key, then what it signed.
///
/// ```
/// fixed32 publicKey ‖ MutableValue
/// ```
///
/// Source: docs/reference/formats/hyperdht.md §3.1.
public struct MutablePutMessage: Sendable, Hashable {
  /// The key that signed the value.
  public var publicKey: Fixed32
  /// The signed value.
  public var content: MutableValue

  public init(publicKey: Fixed32, content: MutableValue) {
    self.publicKey = publicKey
    self.content = content
  }
}

extension MutablePutMessage: CompactCodable {
  public func measure(_ size: inout Size) {
    size.fixed32()
    size.value(content)
  }

  public func encode(into writer: inout Writer) {
    writer.fixed32(publicKey)
    writer.value(content)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    publicKey = try reader.fixed32()
    content = try reader.value()
  }
}
