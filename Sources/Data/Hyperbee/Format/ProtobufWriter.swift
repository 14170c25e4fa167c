/// Writes protocol buffer fields and computes their sizes.
enum Protobuf {
  /// The size of a base-128 varint: 1 to 10 bytes.
  static func size(_ value: UInt64) -> Int { value < 0x80 ? 1 : (70 - value.leadingZeroBitCount) / 7 }

  static func append(_ value: UInt64, to bytes: inout [UInt8]) { Self.bytes(of: value) { bytes.append($0) } }

  /// Passes on the bytes of a varint.
  @inline(__always)
  static func bytes(of value: UInt64, _ put: (UInt8) -> Void) {
    var value = value
    while value >= 0x80 {
      put(UInt8(truncatingIfNeeded: value) | 0x80)
      value >>= 7
    }
    put(UInt8(value))
  }

  /// The tag of a length-delimited field.
  static func tag(_ number: UInt8) -> UInt8 { number << 3 | 2 }

  /// Appends the tag and length of a length-delimited field.
  static func append(field number: UInt8, count: Int, to bytes: inout [UInt8]) {
    bytes.append(tag(number))
    append(UInt64(count), to: &bytes)
  }
}
