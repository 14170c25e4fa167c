import CompactEncoding
import JSON

/// Resolves the names in a schema and computes the layout of its structs.
///
/// A growing schema need not be compiled again: ``compile(_:)`` takes only the types that are new or have grown.
struct SchemaCompiler {
  let dialect: Dialect
  var options: SchemaOptions
  var structs: [StructPlan?] = []
  var enums: [EnumPlan] = []
  var versioned: [VersionedPlan] = []
  var nodes: [Node] = []
  var names: [ExactText: Int] = [:]
  var structIndexes: [ExactText: Int] = [:]
  var structTypes: [TypeDefinition] = []
  private(set) var types = TypeTable()
  private var depth = 0
  /// The number of fields of each struct, including those of inner structs. See ``width(of:depth:)``.
  private var widths: [Int?] = []

  init(_ dialect: Dialect, _ options: SchemaOptions) {
    self.dialect = dialect
    self.options = options
  }

  /// Compiles types in the order of the schema. These must be new types, or types whose change affects no other type;
  /// see ``TypeDefinition/Kind/isNoticed(after:)``.
  mutating func compile(_ changed: [TypeDefinition]) throws(SchemaError) {
    for type in changed { types.set(type) }
    // Structs first, since everything else refers to them by index.
    for type in changed {
      if case .structure(let structure) = type.kind { try place(type, structure) }
    }
    for type in changed {
      if case .alias = type.kind { continue }
      if let known = names[type.fullName] { nodes[known] = try make(type) }
    }
    for type in changed { _ = try node(named: type.fullName, visiting: [], context: type.name) }
    for type in changed {
      if case .structure(let structure) = type.kind {
        _ = try plan(type.fullName, structure, visiting: [])
      }
    }
    for type in changed {
      guard let index = structIndexes[type.fullName], width(of: index, depth: 0) > Self.maximumWidth else { continue }
      throw .malformed("\(type.fullName) has more than \(Self.maximumWidth) fields, nested ones included")
    }
  }

  /// Gives a struct its index. A changed struct keeps the one it has.
  private mutating func place(_ type: TypeDefinition, _ structure: StructDefinition) throws(SchemaError) {
    guard Set(exactly: structure.fields.map(\.name)).count == structure.fields.count else {
      throw .malformed("\(type.fullName) has two fields with the same name")
    }
    if let index = structIndexes[type.fullName] {
      structs[index] = nil
      structTypes[index] = type
      widths[index] = nil
    } else {
      structIndexes[type.fullName] = structs.count
      structs.append(nil)
      structTypes.append(type)
      widths.append(nil)
    }
  }

  /// The maximum number of fields of a struct, including those of the structs that it always contains. Without this
  /// limit, structs that each contain the next one twice could make a record of 2^n fields out of no bytes.
  private static let maximumWidth = 1 << 16

  /// The number of fields of a decoded struct, however few its bytes are. Counts to one above the limit at most.
  private mutating func width(of index: Int, depth: Int) -> Int {
    if let known = widths[index] { return known }
    // Values that nest deeper are refused when they are read.
    guard let plan = structs[index], depth < maximumNesting else { return 1 }
    widths[index] = 1  // in case the struct contains itself; such a struct cannot be read anyway
    var width = 1
    for field in plan.fields {
      switch (field.presence, field.node) {
      case (.inline(let child, _, _), _), (.always, .structure(let child, framed: false)):
        width += self.width(of: child, depth: depth + 1)
      default: width += 1
      }
      if width > Self.maximumWidth { break }
    }
    widths[index] = min(width, Self.maximumWidth + 1)
    return min(width, Self.maximumWidth + 1)
  }

  /// The index of a type's node, which is made when it is first needed.
  mutating func node(named name: String, visiting: Set<ExactText>, context: String) throws(SchemaError) -> Int {
    if let index = names[name] { return index }
    guard depth < maximumNesting else { throw .malformed("\(name): types are nested too deeply") }
    depth += 1
    defer { depth -= 1 }
    if bitWidth(ofType: name) != nil {
      throw SchemaError("The type \(name) cannot be used in \(context): only a field of a struct can have this type")
    }
    guard let type = types[name] else {
      guard let node = Node(builtIn: name, dialect) else {
        throw SchemaError("Cannot resolve field type \(name) in \(context)")
      }
      nodes.append(node)
      names[name] = nodes.count - 1
      return nodes.count - 1
    }
    if case .alias(let target, _) = type.kind {
      guard !visiting.contains(name) else { throw .malformed("alias \(name) refers to itself") }
      guard types[target] != nil || Node(builtIn: target, dialect) != nil else {
        throw SchemaError("Cannot resolve alias target \(target) in \(type.name)")
      }
      let index = try node(named: target, visiting: visiting.union([ExactText(name)]), context: type.name)
      names[name] = index
      return index
    }
    let index = nodes.count
    nodes.append(.primitive(.none))  // reserves the index for types that contain themselves
    names[name] = index
    nodes[index] = try make(type)
    return index
  }

  private mutating func make(_ type: TypeDefinition) throws(SchemaError) -> Node {
    switch type.kind {
    case .alias, .structure:
      guard case .structure(let structure) = type.kind, let index = structIndexes[type.fullName] else {
        throw .malformed("\(type.fullName) is not among the structs of the schema")
      }
      return .structure(index, framed: !structure.compact)
    case .enumeration(let keys):
      enums.append(EnumPlan(keys))
      return .enumeration(enums.count - 1)
    case .array(let element):
      let index = try node(named: element, visiting: [], context: type.name)
      if options.packsAllBoolLists, case .primitive(.bool) = nodes[index] { return .packedBools }
      return .array(index)
    case .record(let key, let value):
      let key = try node(named: key, visiting: [], context: type.name)
      return .record(key: key, value: try bare(value, context: type.name))
    case .external:
      guard let codec = options.externals[type.fullName] else {
        throw SchemaError("No encoding was provided for the external type \(type.fullName)")
      }
      return .external(codec)
    case .versioned(let versions): return try make(versions, type)
    }
  }

  /// The node of a type inside a record, where structs have no frame.
  private mutating func bare(_ name: String, context: String) throws(SchemaError) -> Int {
    let index = try node(named: name, visiting: [], context: context)
    guard case .structure(let structure, framed: true) = nodes[index] else { return index }
    nodes.append(.structure(structure, framed: false))
    return nodes.count - 1
  }

  private mutating func make(_ versions: [VersionDefinition], _ type: TypeDefinition) throws(SchemaError) -> Node {
    var cases: [VersionedPlan.Case] = []
    for version in versions {
      let index = try node(named: version.type, visiting: [], context: type.name)
      guard case .structure(let structure, _) = nodes[index], case .structure(let fields)? = types[version.type]?.kind
      else { throw .malformed("\(type.fullName): \(version.type) is not a struct") }
      guard version.version >= Int(cases.last?.version ?? 0) else {
        throw .malformed("\(type.fullName): the versions must be in ascending order")
      }
      let names = fields.fields.map(\.name)
      let hidden = names.contains("version")
      cases.append(
        VersionedPlan.Case(
          version: UInt64(version.version), structure: structure,
          layout: Record.Layout(["version"] + names.filter { $0 != "version" }), hidesVersion: hidden,
          map: try map(version, type)))
    }
    versioned.append(VersionedPlan(cases: cases))
    return .versioned(versioned.count - 1)
  }

  private func map(
    _ version: VersionDefinition, _ type: TypeDefinition
  ) throws(SchemaError) -> (
    @Sendable (Value) ->
      Value
  )? {
    guard let name = version.map.string else { return nil }
    guard let map = options.maps[name] else {
      throw SchemaError("The map function \(name) of \(type.fullName) was not provided")
    }
    return map
  }
}
