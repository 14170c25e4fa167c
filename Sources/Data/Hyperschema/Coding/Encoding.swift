public import CompactEncoding

/// The encoding of one type at one schema version.
public struct Encoding: Sendable {
  let schema: Schema
  let root: Root
  /// The schema version that is used for writing and reading.
  public let version: Int

  enum Root: Sendable {
    case node(Node)
    case structure(StructPlan)
    /// A versioned type with other structs than the schema's, by their index there.
    case versioned(VersionedPlan, [Int: StructPlan])
  }

  /// The names of a struct's fields, nil for any other type. Records that share this layout are encoded fastest; all
  /// decoded records have it.
  public var layout: Record.Layout? {
    switch root {
    case .structure(let plan): plan.layout
    case .node(.structure(let index, _)): schema.structs[index].layout
    case .node, .versioned: nil
    }
  }

  /// Encodes a value, and puts `prefix` before it.
  ///
  /// - Throws: ``EncodingError`` when the value does not fit the type.
  public func encode(_ value: Value, after prefix: [UInt8] = []) throws(EncodingError) -> [UInt8] {
    var pass = EncodePass(schema: schema, version: version)
    let size = try pass.measure(root, value)
    return Writer.bytes(count: prefix.count + size) { writer in
      writer.raw(prefix)
      pass.write(root, value, into: &writer)
    }
  }

  /// Decodes the value at the start of `bytes`. Ignores trailing bytes.
  ///
  /// - Throws: ``DecodingError`` when the bytes are cut off or malformed.
  public func decode(_ bytes: [UInt8]) throws(DecodingError) -> Value {
    var reader = Reader(bytes.span.bytes)
    return try decode(from: &reader)
  }

  /// Decodes a value and leaves the reader after it. Memory is limited by the remaining bytes times the number of
  /// fields of a struct.
  public func decode(from reader: inout Reader) throws(DecodingError) -> Value {
    let pass = ReadPass(schema: schema, version: version)
    switch root {
    case .structure(let plan): return try pass.structure(plan, from: &reader, depth: 0)
    case .node(.structure(let index, _)):  // a value at the top has no frame
      return try pass.structure(schema.structs[index], from: &reader, depth: 0)
    case .node(let node): return try pass.node(node, from: &reader, depth: 0)
    case .versioned(let plan, let structs): return try pass.versioned(plan, structs, from: &reader, depth: 0)
    }
  }
}

extension StructPlan {
  /// The values of the fields in the order of the struct, whatever layout the record has.
  @inline(__always)
  func arrange(_ record: Record) -> [Value] {
    record.layout === layout ? record.values : layout.names.map { record[$0] }
  }

  func flags(_ values: [Value], _ schema: Schema, _ version: Int) -> UInt64 {
    var flags: UInt64 = 0
    for i in fields.indices where !fields[i].isExternal {
      switch fields[i].presence {
      case .always: break
      case .bit(let bit), .flag(let bit):
        if values[i].isTruthy, fields[i].exists(at: version) { flags |= 1 << UInt64(bit) }
      case .bits(let first, let width):
        guard fields[i].exists(at: version) else { break }
        flags |= (values[i].bitPattern & (1 << UInt64(width) - 1)) << UInt64(first)
      case .inline(let structure, let presence, let first):
        if let presence {
          guard values[i].isTruthy, fields[i].exists(at: version) else { break }
          flags |= 1 << UInt64(presence)
        }
        guard case .object(let record) = values[i] else { break }
        let plan = schema.structs[structure]
        flags |= plan.flags(plan.arrange(record), schema, version) << UInt64(first)
      }
    }
    return flags
  }
}

extension Value {
  /// The bits of a number as the bit operators of JavaScript see them; 0 for any other value.
  fileprivate var bitPattern: UInt64 {
    switch self {
    case .integer(let value): UInt64(bitPattern: value)
    case .bool(true): 1
    default: integer.map { UInt64(bitPattern: $0) } ?? 0
    }
  }
}
