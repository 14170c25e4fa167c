public import ByteCoding

/// The reference implementation's default encoding of a value: a length, then the bytes. Length 0 stands for no value.
public enum RPCValue {
  public static func encode(_ bytes: [UInt8]?) -> [UInt8] { Writer.bytes { $0.optionalBuffer(bytes) } }

  /// Decodes a value; nil when it is absent or empty.
  public static func decode(_ value: [UInt8]) throws(DecodingError) -> [UInt8]? {
    var reader = Reader(value.span.bytes)
    return try reader.optionalBuffer()
  }
}

/// The handshake of a channel whose ends prove to each other that they know a secret: `uint flags (1 = has a
/// capability) ‖ [32 bytes]`.
///
/// Source: docs/reference/formats/wire.md §12.3; the capability itself is `SharedCapability`.
public struct CapabilityHandshake: Hashable, Sendable, CompactCodable {
  /// The proof; nil when the sender has no secret.
  public let capability: Fixed32?

  public init(capability: Fixed32?) { self.capability = capability }

  public func encode(into writer: inout Writer) {
    writer.uint(capability == nil ? 0 : 1)
    if let capability { writer.fixed32(capability) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    capability = try reader.uint() & 1 == 0 ? nil : try reader.fixed32()
  }
}
