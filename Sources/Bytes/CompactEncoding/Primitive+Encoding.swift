public import ByteCoding
import JSON

extension Primitive {
  /// Adds the number of bytes that ``encode(_:into:)`` will write for `value`.
  ///
  /// - Throws: ``EncodingError`` when the value does not fit the type. A value that was measured can be encoded.
  public func measure(_ value: Value, _ size: inout Size) throws(EncodingError) {
    size.count += try Writer.count { writer throws(EncodingError) in try write(value, into: &writer) }
  }

  /// Writes `value`. A value that ``measure(_:_:)`` did not accept stops the program.
  public func encode(_ value: Value, into writer: inout Writer) {
    do { try write(value, into: &writer) } catch { preconditionFailure("encoding what was not measured: \(error)") }
  }

  /// Writes `value`.
  ///
  /// - Throws: ``EncodingError`` when the value does not fit the type.
  package func write(_ value: Value, into writer: inout Writer) throws(EncodingError) {
    switch self {
    case .uint: writer.uint(try value.safeUnsigned())
    case .string, .utf8: writer.string(try value.textValue())
    case .fixed32: writer.raw(try value.bytesValue(count: 32))
    case .buffer: writer.buffer(try value.bytesValue())
    case .optionalBuffer: writer.buffer(try value.optionalBytesValue())
    case .int: writer.uint(try value.safeZigzag())
    case .bool: writer.bool(value.isTruthy)
    case .none: break
    default: try writeRare(value, into: &writer)
    }
  }

  private func writeRare(_ value: Value, into writer: inout Writer) throws(EncodingError) {
    switch self {
    case .fixed64: writer.fixed64(try value.bytesValue(count: 64))
    case .raw: writer.raw(try value.bytesValue())
    case .float32: writer.float32(Float(try value.numberValue()))
    case .float64: writer.float64(try value.numberValue())
    case .uint8, .uint16, .uint24, .uint32, .uint40, .uint48, .uint56, .uint64, .port:
      writer.uint(try value.safeUnsigned(), width: minimumSize)
    case .int8, .int16, .int24, .int32, .int40, .int48, .int56, .int64:
      writer.uint(try value.safeZigzag(), width: minimumSize)
    case .uint32be: writer.uint32BigEndian(UInt32(truncatingIfNeeded: try value.safeUnsigned()))
    case .uint64be: writer.uint64BigEndian(try value.safeUnsigned())
    case .biguint64: writer.uint64(try value.biguint64Value())
    case .bigint64: writer.bigint64(try value.bigint64Value())
    case .biguint:
      let number = try value.bigIntegerValue()
      if number.isNegative { throw .notPositive }
      writer.biguint(number)
    case .bigint: writer.bigint(try value.bigIntegerValue())
    case .lexint: writer.lexint(try value.lexintValue())
    case .ascii, .hex, .base64, .ucs2, .utf16le: writer.buffer(try spelled(value))
    case .rawJSON: writer.raw(try text(value))
    case .json, .ndjson: writer.buffer(try text(value))
    case .date: writer.int(try value.dateValue())
    case .ipv4: writer.value(try value.parsed(IPv4Address.self, "an IPv4 address"))
    case .ipv6: writer.value(try value.parsed(IPv6Address.self, "an IPv6 address"))
    case .ip: writer.value(try value.parsed(IPAddress.self, "an IP address"))
    case .ipv4Address: writer.value(try value.address(IPv4Address.self, "an IPv4 address"))
    case .ipv6Address: writer.value(try value.address(IPv6Address.self, "an IPv6 address"))
    case .ipAddress: writer.value(try value.address(IPAddress.self, "an IP address"))
    case .uint8array, .int8array: writer.integers(try value.integers(UInt8.self))
    case .uint16array, .int16array: writer.integers(try value.integers(UInt16.self))
    case .uint32array, .int32array: writer.integers(try value.integers(UInt32.self))
    case .float32array: writer.integers(try value.numbers().map { Float($0).bitPattern })
    case .float64array: writer.integers(try value.numbers().map(\.bitPattern))
    case .stringRecord: try Codec.record(.primitive(.string), .primitive(.string)).write(value, into: &writer)
    case .any: try AnyCoding.encode(value, into: &writer, depth: 0)
    case .uint, .int, .string, .utf8, .fixed32, .buffer, .optionalBuffer, .bool, .none:
      try write(value, into: &writer)
    }
  }

  private func spelled(_ value: Value) throws(EncodingError) -> [UInt8] {
    let text = try value.textValue()
    switch self {
    case .hex:
      guard let bytes = Hex.decode(text) else { throw .typeMismatch(expected: "hex digits", found: "other text") }
      return bytes
    case .base64:
      guard let bytes = Base64.decode(text) else { throw .typeMismatch(expected: "base64", found: "other text") }
      return bytes
    case .ascii: return TextEncoding.ascii(text)
    default: return TextEncoding.utf16(text)
    }
  }

  private func text(_ value: Value) throws(EncodingError) -> [UInt8] {
    if case .undefined = value { throw value.mismatch("a JSON value") }
    var text = JSON(value).utf8()
    if self == .ndjson { text.append(0x0a) }
    return text
  }
}
