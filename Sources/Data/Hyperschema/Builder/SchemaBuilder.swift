import CompactEncoding
public import JSON

/// Makes the next version of a schema from descriptions of its types, and refuses changes that would break existing
/// data.
///
/// A description has the members that the file has for a type, without versions; the keys of an enum may be strings.
/// Types that are described again keep their position and the versions of their fields; other types stay unchanged. The
/// first new struct, alias, enum, field or enum key raises the version of the schema by one; further ones do not raise
/// it again.
///
/// Like the reference implementation, the builder does not refuse to rename a field, to append a required field, or to
/// turn a single value into a list or back. Renaming loses nothing; the others change how existing data is read.
public struct SchemaBuilder {
  package private(set) var definition: SchemaDefinition
  let dialect: Dialect
  private let isVersioned: Bool
  private var previousVersion: Int
  private var namespaces: Set<ExactText> = []
  private var indexes: [ExactText: Int] = [:]
  /// The compiler that checked earlier stages; nil until the first one ends, and when all types must be checked again.
  private var compiler: SchemaCompiler?
  /// The positions of the types that were described in this stage.
  private var described: Set<Int> = []

  /// Makes a builder that extends an existing schema, by default an empty one.
  ///
  /// - Parameter isVersioned: whether changes raise the version; otherwise it is always 1.
  public init(
    _ previous: SchemaDefinition = SchemaDefinition(), dialect: Dialect = .current, isVersioned: Bool = true
  ) {
    definition = previous
    if !isVersioned { definition.version = 1 }
    previousVersion = definition.version
    self.dialect = dialect
    self.isVersioned = isVersioned
    for (i, type) in previous.types.enumerated() { indexes[type.fullName] = i }
  }

  /// Opens a namespace. This can be done only once.
  ///
  /// - Parameter external: the module that defines the namespace's external types.
  public mutating func openNamespace(_ name: String, external: String? = nil) throws(SchemaError) {
    guard namespaces.insert(ExactText(name)).inserted else { throw SchemaError("Namespace already exists") }
    guard let external, dialect.hyperschema >= 22 else { return }
    var list = (definition.namespaces?.array ?? []).filter { $0["name"] != .string(name) }
    list.append(["name": .string(name), "external": .string(external)])
    definition.namespaces = .array(list)
  }

  /// Adds a type, or compares it with the existing type of that name and appends what is new.
  ///
  /// - Throws: ``SchemaError`` when the description is incomplete or the change is not allowed.
  public mutating func register(_ description: JSON, in namespace: String? = nil) throws(SchemaError) {
    let name = description["name"]?.string ?? "undefined"
    let fullName = TypeDefinition.fullName(name, in: namespace)
    let previous = indexes[fullName].map { definition.types[$0].kind }
    // The type would lose these members, and with them its layout.
    let hasConstant = description["fields"]?.array?.contains { $0["constant"] != .none } == true
    guard !hasConstant, description["framed"] != true,
      indexes[fullName].map({ definition.types[$0].hasNewerLayout }) != true
    else {
      throw SchemaError(
        "Cannot build the type \(fullName): the schema builder does not support constant "
          + "fields, or the \"framed\" versioned types of hyperschema 1.25")
    }
    let kind: TypeDefinition.Kind
    if let target = description["alias"]?.truthy {
      kind = try alias(target, fullName, previous)
    } else if let keys = description["enum"]?.truthy {
      kind = try enumeration(keys, description, fullName, previous)
    } else if try description.flag("array", of: fullName) == true {
      let element = try described(description, "type", fullName)
      kind = .array(element: element)
      if let previous, !previous.isArray(of: element) { throw SchemaError("Array was modified: \(fullName)") }
    } else if try description.flag("record", of: fullName) == true {
      let (key, value) = (
        try described(description, "key", fullName), try described(description, "value", fullName)
      )
      kind = .record(key: key, value: value)
      if let previous, !previous.isRecord(of: key, value) { throw SchemaError("Record was modified: \(fullName)") }
    } else if let external = description["external"]?.truthy {
      kind = .external(external)
    } else if let versions = description["versions"]?.truthy {
      kind = try versioned(versions, fullName)
    } else {
      kind = .structure(try structure(description, fullName, previous))
    }
    guard description["name"]?.string != nil else { throw Self.missing("name", fullName) }
    let type = TypeDefinition(name: name, namespace: namespace, kind: kind)
    if let index = indexes[fullName] {
      if kind.isNoticed(after: definition.types[index].kind) { compiler = nil }
      definition.types[index] = type
      described.insert(index)
    } else {
      // From here on, the name of a primitive stands for this type: check all types again.
      if Primitive(schemaName: fullName) != nil { compiler = nil }
      indexes[fullName] = definition.types.count
      described.insert(definition.types.count)
      definition.types.append(type)
    }
  }

  /// Ends a stage: makes the same checks as ``build(options:)``, and begins the next version. Compiles only the types
  /// of the stage, so that many small stages take no longer than one large one.
  ///
  /// - Throws: ``SchemaError`` as ``build(options:)`` does. The builder must not be used after that.
  package mutating func endStage() throws(SchemaError) {
    let isWhole = compiler == nil
    let changed = isWhole ? definition.types : described.sorted().map { definition.types[$0] }
    // Taken out of the property, so that the first change does not copy it.
    var compiler = self.compiler.take() ?? SchemaCompiler(dialect, SchemaOptions())
    compiler.options.assumeCode(of: changed)
    try compiler.compile(changed)
    self.compiler = compiler
    described = []
    namespaces = []
    previousVersion = definition.version
  }

  package var types: TypeTable { compiler?.types ?? TypeTable() }

  /// Checks and returns the new schema.
  ///
  /// - Parameter options: codecs and maps. Those of external types may be missing here.
  /// - Throws: ``SchemaError`` when a type refers to one that does not exist, or when its layout is impossible.
  public func build(options: SchemaOptions = SchemaOptions()) throws(SchemaError) -> SchemaDefinition {
    var options = options
    options.assumeCode(of: definition.types)
    _ = try Schema(definition, dialect: dialect, options: options)
    return definition
  }

  // MARK: Kinds

  mutating func bump() -> Int {
    if isVersioned { definition.version = previousVersion + 1 }
    return definition.version
  }

  static func missing(_ member: String, _ fullName: String) -> SchemaError {
    SchemaError("Struct \(fullName): required '\(member)' definition is missing")
  }

  func described(_ json: JSON, _ member: String, _ fullName: String) throws(SchemaError) -> String {
    guard let text = json[member]?.string else {
      throw .malformed("in the type \(fullName), the field \"\(member)\" must be a string")
    }
    return text
  }

  private mutating func alias(
    _ target: JSON, _ fullName: String, _ previous: TypeDefinition.Kind?
  ) throws(SchemaError) -> TypeDefinition.Kind {
    guard let target = target.string else {
      throw .malformed("in the type \(fullName), the field \"alias\" must be a string")
    }
    guard let previous else { return .alias(target: target, version: bump()) }
    guard case .alias(let old, _) = previous, old.isExactly(target) else {
      throw SchemaError("Remapping an alias: \(fullName)")
    }
    return previous
  }

  private mutating func enumeration(
    _ keys: JSON, _ json: JSON, _ fullName: String, _ previous: TypeDefinition.Kind?
  ) throws(SchemaError) -> TypeDefinition.Kind {
    guard let list = keys.array else { throw .malformed("in the type \(fullName), the field \"enum\" must be a list") }
    var result = EnumDefinition(
      offset: try json.small("offset") ?? 1, keys: [],
      strings: dialect.listsEnumStrings ? try json.flag("strings", of: fullName) ?? false : nil)
    var before: [EnumDefinition.Key] = []
    if let previous {
      guard case .enumeration(let definition) = previous else {
        throw SchemaError("Previous declaration was not an enum")
      }
      before = definition.keys
      guard before.count <= list.count else { throw SchemaError("An enum value was removed") }
    }
    for (i, item) in list.enumerated() {
      guard let key = item.string ?? item["key"]?.string else {
        throw .malformed("in the enum \(fullName), the key at position \(i) must be a string")
      }
      if i < before.count {
        guard before[i].key.isExactly(key) else {
          throw SchemaError("Enum \(i) in \(fullName) changed. Was \"\(before[i].key)\" but is now \"\(key)")
        }
        result.keys.append(before[i])
      } else {
        result.keys.append(EnumDefinition.Key(key: key, version: bump()))
      }
    }
    return .enumeration(result)
  }

  private func versioned(_ versions: JSON, _ fullName: String) throws(SchemaError) -> TypeDefinition.Kind {
    guard let list = versions.array else {
      throw .malformed("in the type \(fullName), the field \"versions\" must be a list")
    }
    var result: [VersionDefinition] = []
    for item in list {
      result.append(
        VersionDefinition(
          type: try described(item, "type", fullName), map: item["map"] ?? .null, version: try item.version()))
    }
    return .versioned(result)
  }
}

extension TypeDefinition.Kind {
  fileprivate func isArray(of type: String) -> Bool {
    if case .array(let element) = self { element.isExactly(type) } else { false }
  }

  fileprivate func isRecord(of keyType: String, _ valueType: String) -> Bool {
    if case .record(let key, let value) = self { key.isExactly(keyType) && value.isExactly(valueType) } else { false }
  }
}
