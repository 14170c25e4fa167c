import CompactEncoding
import JSON

extension SchemaCompiler {
  /// Computes the layout of a struct, after the layouts of its inline structs.
  mutating func plan(
    _ name: String, _ structure: StructDefinition, visiting: Set<ExactText>
  ) throws(SchemaError) -> StructPlan {
    guard let index = structIndexes[name] else { throw .malformed("\(name) is not a struct") }
    if let plan = structs[index] { return plan }
    guard !visiting.contains(name) else { throw .malformed("\(name) contains itself as an inline field") }
    guard visiting.count < maximumNesting else {
      throw .malformed("\(name): inline structs are nested too deeply")
    }
    var bits = 0
    var fields: [FieldPlan] = []
    for field in structure.fields {
      fields.append(try plan(field, of: name, &bits, visiting: visiting.union([ExactText(name)])))
    }
    // JavaScript numbers hold integers of at most 53 bits.
    guard bits <= 53 else {
      throw SchemaError(
        "The struct \(name) has too many optional or bit-sized fields: they need \(bits) flag bits, but the limit is 53"
      )
    }
    let first = structure.fields.firstIndex(where: \.hasFlag)
    let always = first.map { i in
      structure.fields[..<i].allSatisfy { $0.constant != .none || $0.version == structure.fields[i].version }
    }
    let fixed = structure.compact && dialect.hasFixedFlags
    let plan = StructPlan(
      name: name, fields: fields, layout: Record.Layout(structure.fields.map(\.name)),
      flagsPosition: structure.flagsPosition, bits: bits, flagsWidth: fixed ? max(1, (bits + 7) / 8) : nil,
      readsFlagsAlways: always ?? true)
    structs[index] = plan
    return plan
  }

  private mutating func plan(
    _ field: FieldDefinition, of name: String, _ bits: inout Int, visiting: Set<ExactText>
  ) throws(SchemaError) -> FieldPlan {
    if field.record == true, dialect.refusesRecordFields {
      throw SchemaError("Record not supported as field. Use @example/my-record")
    }
    if let constant = field.constant {
      return FieldPlan(
        node: .constant(Value(constant)), presence: .always, isRequired: true, isInline: false, version: 1,
        absent: .null)
    }
    let isArray = field.array == true
    let noDefault = options.withoutDefault[name]?.containsExactly(field.name) == true
    let required = field.required == true
    if !isArray, let width = bitWidth(ofType: field.type) {
      bits += width
      return FieldPlan(
        node: .primitive(.none), presence: .bits(bits - width, width: width), isRequired: false, isInline: false,
        version: field.version, absent: noDefault ? .undefined : 0)
    }
    var index = try node(named: field.type, visiting: [], context: field.name)
    if field.isNullable {
      guard case .primitive(let primitive) = nodes[index], !isArray, !required else {
        throw SchemaError("Struct \(name): the field \(field.name) cannot have the type \(field.typeText)")
      }
      return FieldPlan(
        node: .nullable(primitive), presence: .always, isRequired: true, isInline: false, version: field.version,
        absent: .null)
    }
    let isBool = if case .primitive(.bool) = nodes[index] { true } else { false }
    // Before release 1.23, a list of booleans is a single flag, too: the generator checks the type before `array`.
    let isFlag = isBool && !(isArray && dialect.packsBoolFields)
    if isArray, !isFlag {
      nodes.append(isBool && (field.type == "bool" || options.packsAllBoolLists) ? .packedBools : .array(index))
      index = nodes.count - 1
    }
    let node = nodes[index]
    if field.inline == true, dialect.checksLayout {
      return try inline(field, node, of: name, &bits, visiting: visiting)
    }
    var presence = FieldPlan.Presence.always
    if isFlag {
      presence = .flag(bits)
      bits += 1
    } else if !required {
      presence = .bit(bits)
      bits += 1
    }
    return FieldPlan(
      node: node, presence: presence, isRequired: required, isInline: false, version: field.version,
      absent: noDefault ? .undefined : absent(node))
  }

  private mutating func inline(
    _ field: FieldDefinition, _ node: Node, of name: String, _ bits: inout Int, visiting: Set<ExactText>
  ) throws(SchemaError) -> FieldPlan {
    switch node {
    case .array, .packedBools: throw SchemaError("Arrays cannot be inlined")
    case .record: throw SchemaError("Records cannot be inlined")
    default: break
    }
    guard case .structure(let child, framed: false) = node, case .structure(let structure) = structTypes[child].kind
    else { throw SchemaError("Struct \(name): inline requires compact") }
    let childPlan = try plan(structTypes[child].fullName, structure, visiting: visiting)
    let required = field.required == true
    let presence = required ? nil : bits
    if !required { bits += 1 }
    let first = bits
    bits += childPlan.bits
    return FieldPlan(
      node: node, presence: .inline(structure: child, presence: presence, first: first), isRequired: required,
      isInline: true, version: field.version, absent: .null)
  }

  /// The value of an optional field that was not written.
  private func absent(_ node: Node) -> Value {
    switch node {
    case .primitive(let primitive): primitive.absent
    case .enumeration(let index): enums[index].strings ? .null : 0
    default: .null
    }
  }
}
