import CompactEncoding

/// Checks a value against its type and writes it. A first run only counts, a second one stores the bytes.
///
/// The first run keeps the size of every frame, in the order in which frames begin, so that the second need not compute
/// it again: with deep nesting that would take quadratic time.
struct EncodePass {
  let schema: Schema
  let version: Int
  private var frames: [Int] = []
  private var frame = 0
  private var isMeasured = false
  private var depth = 0

  init(schema: Schema, version: Int) {
    self.schema = schema
    self.version = version
  }

  /// The number of bytes that ``write(_:_:into:)`` will write.
  mutating func measure(_ root: Encoding.Root, _ value: Value) throws(EncodingError) -> Int {
    let size = try Writer.count { writer throws(EncodingError) in try self.root(root, value, into: &writer) }
    isMeasured = true
    frame = 0
    return size
  }

  /// Writes a value that ``measure(_:_:)`` has accepted.
  mutating func write(_ root: Encoding.Root, _ value: Value, into writer: inout Writer) {
    precondition(isMeasured, "only a value that was measured is written")
    do { try self.root(root, value, into: &writer) } catch { preconditionFailure("a value fitted only once: \(error)") }
  }

  private mutating func root(
    _ root: Encoding.Root, _ value: Value, into writer: inout Writer
  ) throws(EncodingError) {
    switch root {
    case .structure(let plan): try structure(plan, value, into: &writer)
    case .node(.structure(let index, _)): try structure(schema.structs[index], value, into: &writer)
    case .node(let node): try self.node(node, value, into: &writer)
    case .versioned(let plan, let structs): try versioned(plan, structs, value, into: &writer)
    }
  }

  /// - Parameter structs: replace the schema's structs with these indexes.
  private mutating func versioned(
    _ plan: VersionedPlan, _ structs: [Int: StructPlan], _ value: Value, into writer: inout Writer
  ) throws(EncodingError) {
    let (number, choice) = try plan.choose(for: value)
    writer.uint(number)
    try structure(structs[choice.structure] ?? schema.structs[choice.structure], value, into: &writer)
  }

  private mutating func node(_ node: Node, _ value: Value, into writer: inout Writer) throws(EncodingError) {
    switch node {
    case .primitive(let primitive): try primitive.write(value, into: &writer)
    case .nullable(let primitive):
      writer.uint8(value.isAbsent ? 0 : 1)
      if !value.isAbsent { try primitive.write(value, into: &writer) }
    case .constant: break
    case .packedBools: try packedBools(value, into: &writer)
    case .structure(let index, framed: false): try structure(schema.structs[index], value, into: &writer)
    case .structure(let index, framed: true): try framed(schema.structs[index], value, into: &writer)
    case .enumeration(let index): writer.uint(try schema.enums[index].number(value))
    case .array(let element):
      guard case .array(let items) = value else { throw .typeMismatch(expected: "an array", found: value.kind) }
      writer.uint(UInt64(items.count))
      try descend()
      for item in items { try self.node(schema.nodes[element], item, into: &writer) }
      depth -= 1
    case .record(let key, let content):
      guard case .object(let record) = value else { throw .typeMismatch(expected: "an object", found: value.kind) }
      writer.uint(UInt64(record.count))
      try descend()
      for (name, value) in record.members {
        try self.node(schema.nodes[key], schema.key(name, schema.nodes[key]), into: &writer)
        try self.node(schema.nodes[content], value, into: &writer)
      }
      depth -= 1
    case .versioned(let index): try versioned(schema.versioned[index], [:], value, into: &writer)
    case .external(let codec): try codec.write(value, into: &writer)
    }
  }

  private func packedBools(_ value: Value, into writer: inout Writer) throws(EncodingError) {
    guard case .array(let items) = value else { throw .typeMismatch(expected: "an array", found: value.kind) }
    var bytes = [UInt8](repeating: 0, count: (items.count + 7) / 8)
    for i in items.indices where items[i].isTruthy { bytes[i / 8] |= 1 << UInt8(i % 8) }
    writer.uint(UInt64(items.count))
    writer.raw(bytes)
  }

  private mutating func framed(
    _ plan: StructPlan, _ value: Value, into writer: inout Writer
  ) throws(EncodingError) {
    let frame = self.frame
    self.frame += 1
    if isMeasured {
      writer.uint(UInt64(frames[frame]))
      return try structure(plan, value, into: &writer)
    }
    frames.append(0)
    let start = writer.position
    try structure(plan, value, into: &writer)
    frames[frame] = writer.position - start
    writer.uint(UInt64(frames[frame]))
  }

  private mutating func descend() throws(EncodingError) {
    guard depth < maximumNesting else { throw .tooDeep(limit: maximumNesting) }
    depth += 1
  }

  private mutating func structure(
    _ plan: StructPlan, _ value: Value, into writer: inout Writer, isInline: Bool = false
  ) throws(EncodingError) {
    guard case .object(let record) = value else { throw .typeMismatch(expected: plan.name, found: value.kind) }
    try descend()
    let values = plan.arrange(record)
    for i in plan.fields.indices where !plan.fields[i].isExternal {
      if i == plan.flagsPosition, !isInline {
        let flags = plan.flags(values, schema, version)
        if let width = plan.flagsWidth { writer.uint(flags, width: width) } else { writer.uint(flags) }
      }
      do throws(EncodingError) {
        switch plan.fields[i].presence {
        case .always: try node(plan.fields[i].node, values[i], into: &writer)
        case .bit:
          if values[i].isTruthy, plan.fields[i].exists(at: version) {
            try node(plan.fields[i].node, values[i], into: &writer)
          }
        case .flag, .bits: break
        case .inline(let structure, let presence, _):
          if presence == nil || (values[i].isTruthy && plan.fields[i].exists(at: version)) {
            try self.structure(schema.structs[structure], values[i], into: &writer, isInline: true)
          }
        }
      } catch {
        throw .field(plan.layout.names[i], error)
      }
    }
    depth -= 1
  }
}

extension Schema {
  /// Converts the name of an object's member to a value of a key type.
  func key(_ name: String, _ node: Node) -> Value {
    if case .primitive(let primitive) = node, primitive.absent == 0, let number = Double(name) {
      return .number(number)
    }
    return .string(name)
  }
}

extension EnumPlan {
  /// The number to write for a value.
  ///
  /// - Throws: ``EncodingError/unknownEnum(_:)`` for a number above the last one or a string that is not a key.
  func number(_ value: Value) throws(EncodingError) -> UInt64 {
    if strings {
      guard case .string(let key) = value, let index = indexes[key] else {
        throw .unknownEnum(value.string ?? value.kind)
      }
      return offset + UInt64(index)
    }
    guard let number = value.double else {
      throw .typeMismatch(expected: "the number of an enum value", found: value.kind)
    }
    guard number >= 0 else { throw .notPositive }
    guard let exact = value.unsigned, exact < offset + UInt64(keys.count) else { throw .unknownEnum("\(number)") }
    return exact
  }

  /// The value for a number. Numbers are not checked. In an enum of strings, a number without a key becomes null.
  func value(_ number: UInt64) -> Value {
    guard strings else { return .unsigned(number) }
    guard number >= offset, number - offset < UInt64(keys.count) else { return .null }
    return .string(keys[Int(number - offset)])
  }
}

extension VersionedPlan {
  /// The version of a value, by default the last one, and the struct for it.
  func choose(for value: Value) throws(EncodingError) -> (version: UInt64, choice: Case) {
    let given = value["version"]
    guard !given.isAbsent else {
      guard let last = cases.last else { throw .unsupportedVersion(0) }
      return (last.version, last)
    }
    guard let version = given.unsigned else {
      throw .typeMismatch(expected: "a version number", found: given.kind)
    }
    guard let choice = choose(version) else { throw .unsupportedVersion(version) }
    return (version, choice)
  }
}
