public import IndexEncoder

/// Puts the prefix of a `SubEncoder` before the keys of another codec.
public struct SubEncoderCodec<Inner: BeeCodec>: BeeCodec {
  /// The prefix.
  public let sub: SubEncoder
  /// The codec of the bytes after the prefix.
  public let inner: Inner

  /// Makes a codec that puts the prefix of `sub` before the keys of `inner`.
  public init(_ sub: SubEncoder, _ inner: Inner) {
    self.sub = sub
    self.inner = inner
  }

  /// The prefix, followed by the encoded value.
  public func encode(_ value: Inner.Value) -> [UInt8] { sub.encode(inner.encode(value)) }
  /// Decodes the bytes after the prefix.
  public func decode(_ bytes: [UInt8]) throws -> Inner.Value { try inner.decode(sub.decode(bytes)) }
  /// Encodes a range of ``inner``, limited to the prefix.
  public func encode(_ range: Bounds<Inner.Value>) -> KeyRange { sub.encode(inner.encode(range)) }
}

extension SubEncoderCodec: Sendable where Inner: Sendable {}
