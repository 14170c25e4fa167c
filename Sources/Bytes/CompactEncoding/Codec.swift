public import ByteCoding
import JSON

/// A type of the compact encoding, composed at run time.
///
/// Its text form is the notation of the reference: `uint`, `array(string)`, `frame(array(uint))`, `fixed(3)`,
/// `record(string,uint)`.
public indirect enum Codec: Sendable, Hashable {
  /// A type without parameters.
  case primitive(Primitive)
  /// Bytes of a fixed length.
  case fixed(Int)
  /// A bit field of up to 64 bits.
  case bitfield(Int)
  /// Items after their count.
  case array(Codec)
  /// An item after its length in bytes.
  case frame(Codec)
  /// Pairs of a key and a value after their count. The keys are the member names of an object.
  case record(Codec, Codec)
}

extension Codec {
  /// The encoded bytes of a value.
  ///
  /// - Throws: ``EncodingError`` when the value does not fit the type.
  public func encode(_ value: Value) throws(EncodingError) -> [UInt8] {
    let size = try Writer.count { writer throws(EncodingError) in try write(value, into: &writer) }
    return Writer.bytes(count: size) { encode(value, into: &$0) }
  }

  /// Decodes the value at the start of `bytes`. Ignores trailing bytes.
  public func decode(_ bytes: [UInt8]) throws(DecodingError) -> Value {
    var reader = Reader(bytes.span.bytes)
    return try decode(from: &reader)
  }

  /// The fewest bytes that a value of the type takes.
  public var minimumSize: Int {
    switch self {
    case .primitive(let primitive): primitive.minimumSize
    case .fixed(let count): count
    case .bitfield(let length): bitfieldSize(length: length)
    case .array, .record: 1
    case .frame(let item): 1 + item.minimumSize
    }
  }

  /// Adds the number of bytes that ``encode(_:into:)`` will write.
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
    case .primitive(let primitive): try primitive.write(value, into: &writer)
    case .fixed(let count): writer.raw(try value.bytesValue(count: count))
    case .bitfield(let length):
      let bits = try value.safeUnsigned()
      // A reader takes a byte above 0xfc for the prefix of a longer number.
      guard bits >> UInt64(length) == 0 else { throw .tooLarge }
      writer.bitfield(bits, length: length)
    case .array(let item):
      let items = try value.arrayValue()
      writer.uint(UInt64(items.count))
      for value in items { try item.write(value, into: &writer) }
    case .frame(let item):
      try writer.frame { writer throws(EncodingError) in try item.write(value, into: &writer) }
    case .record(let key, let item):
      let record = try value.recordValue()
      writer.uint(UInt64(record.count))
      for (name, value) in record.members {
        try key.write(key.keyValue(name), into: &writer)
        try item.write(value, into: &writer)
      }
    }
  }

  /// Reads a value. The memory it allocates is bounded by the remaining bytes.
  public func decode(from reader: inout Reader) throws(DecodingError) -> Value {
    switch self {
    case .primitive(let primitive): return try primitive.decode(from: &reader)
    case .fixed(let count): return .bytes(try reader.raw(count: count))
    case .bitfield: return .unsigned(try reader.bitfield())
    case .array(let item):
      let minimumSize = item.minimumSize
      let count = minimumSize > 0 ? try reader.count(minimumSize: minimumSize) : try reader.countOfEmptyItems()
      var items: [Value] = []
      items.reserveCapacity(count)
      for _ in 0..<count {
        let start = reader.position
        items.append(try item.decode(from: &reader))
        if reader.position == start { try reader.countEmptyItem() }
      }
      return .array(items)
    case .frame(let item):
      var inner = try reader.frameReader()
      return try item.decode(from: &inner)
    case .record(let key, let item):
      let count = try reader.count(minimumSize: max(1, key.minimumSize + item.minimumSize))
      var members: [(String, Value)] = []
      members.reserveCapacity(count)
      for _ in 0..<count {
        members.append((try key.decode(from: &reader).memberName, try item.decode(from: &reader)))
      }
      return .object(members)
    }
  }

  /// The value under which a key type writes a member name: a number when the type is numeric and the name spells one.
  func keyValue(_ name: String) -> Value {
    if case .primitive(let primitive) = self, primitive.absent == 0, let number = Double(name) {
      return .number(number)
    }
    return .string(name)
  }
}

extension Value {
  /// The member name under which an object stores this key.
  public var memberName: String {
    switch self {
    case .string(let text): text
    case .bytes(let bytes): Hex.encode(bytes)
    default: JSON(self).text()
    }
  }
}
