public import IndexEncoder

/// Converts the keys or values of a bee from and to bytes.
public protocol BeeCodec<Value> {
  /// The type of the decoded keys or values.
  associatedtype Value

  func encode(_ value: Value) -> [UInt8]
  func decode(_ bytes: [UInt8]) throws -> Value
  /// Whether the value, unless it is a key, is stored as "no value". False by default.
  func isAbsent(_ value: Value) -> Bool
  /// Encodes a range of keys. By default each bound is encoded separately.
  func encode(_ range: Bounds<Value>) -> KeyRange
}

extension BeeCodec {
  /// False.
  public func isAbsent(_ value: Value) -> Bool { false }
  /// Encodes each bound separately.
  public func encode(_ range: Bounds<Value>) -> KeyRange { range.map { encode($0) } }
}
