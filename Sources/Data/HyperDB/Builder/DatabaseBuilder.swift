import ByteCoding
public import Hyperschema
public import JSON

/// Makes the next version of a definition.
///
/// Existing entries keep their position, and therefore their id; new collections and indexes are appended. Describing
/// an existing entry again can change only two things: an index can be marked `deprecated`, and a collection can get a
/// `versionField`. A changed key is ignored, as in the reference implementation.
///
/// The first new entry raises the version by one; further ones do not raise it again. A new entry gets the new version,
/// and a new index passes it on to its collection. That changes how records are stored, see ``HyperDB``: when an index
/// is added to a collection without versions, its existing records can no longer be read, unless the collection has a
/// `versionField`.
public struct DatabaseBuilder {
  private var definition: DatabaseDefinition
  private var types: TypeTable
  private let dialect: DatabaseDialect
  private var previousVersion: Int
  private let fixedVersion: Int?
  private var namespaces: Set<ExactText> = []
  private var positions: [ExactText: Int] = [:]
  private var nextIdentifier: UInt64
  /// Whether keys may have signed numbers, fractions, dates and nullable fields.
  package var sortsNumbers = false

  /// Makes a builder that extends an existing definition, by default an empty one.
  ///
  /// - Parameters:
  ///   - schema: the schema of the records.
  ///   - offset: the id of the first entry of an empty definition.
  ///   - version: the version to write, instead of the next one.
  public init(
    _ previous: DatabaseDefinition = DatabaseDefinition(), schema: Schema, dialect: DatabaseDialect = .current,
    offset: Int = 0, version: Int? = nil
  ) {
    self.init(previous, types: schema.types, dialect: dialect, offset: offset, version: version)
  }

  private init(
    _ previous: DatabaseDefinition, types: TypeTable, dialect: DatabaseDialect, offset: Int, version: Int?
  ) {
    self.types = types
    self.dialect = dialect
    fixedVersion = version
    previousVersion = previous.version
    definition = previous
    if previous.entries.isEmpty { definition.offset = offset }
    if let version { definition.version = version }
    nextIdentifier = definition.number()
    for i in definition.entries.indices {
      definition.entries[i] = adapt(definition.entries[i])
      // If two entries have the same name, the first one counts.
      let name = ExactText(definition.entries[i].fullName)
      if positions[name] == nil { positions[name] = i }
    }
  }

  /// Makes a builder for several stages. ``stage(_:_:)`` provides the types of each.
  package init(stagesAfter previous: DatabaseDefinition, offset: Int, version: Int?) {
    self.init(previous, types: TypeTable(), dialect: .current, offset: offset, version: version)
  }

  /// Registers the entries of one stage, which together raise the version once.
  package mutating func stage(_ types: TypeTable, _ register: (inout DatabaseBuilder) throws -> Void) throws {
    self.types = types
    defer { self.types = TypeTable() }  // a second reference would make the next change copy the table
    try register(&self)
    previousVersion = definition.version
    namespaces = []
  }

  package subscript(name: String) -> DatabaseEntry? { positions[name].map { definition.entries[$0] } }

  /// Opens a namespace. This can be done only once.
  public mutating func openNamespace(_ name: String) throws(DatabaseError) {
    guard namespaces.insert(ExactText(name)).inserted else { throw .namespaceExists(name) }
  }

  /// Adds a collection: `{name, schema, key, versionField?, trigger?, unsafe?}`.
  ///
  /// - Throws: ``DatabaseError/schemaNotFound(_:)``, ``DatabaseError/fieldNotFound(_:)``,
  ///   ``DatabaseError/invalidKeyType(_:)``, ``DatabaseError/prefixWithoutIdentifier``.
  public mutating func registerCollection(_ description: JSON, in namespace: String? = nil) throws(DatabaseError) {
    let name = try description.text("name")
    let versionField = description["versionField"]?.string
    if let position = position(of: name, in: namespace) {
      guard var collection = definition.entries[position].collection else { return }
      collection.versionField = versionField ?? collection.versionField
      definition.entries[position].kind = .collection(collection)
      return
    }
    let structure = try description.text("schema")
    let resolver = try FieldResolver(types, structure: structure, sortsNumbers: sortsNumbers)
    let key = description["key"] == nil ? [] : try description.texts("key")
    for path in key {
      guard try resolver.resolve(path).type != nil else { throw .invalidKeyType(path) }
    }
    if let versionField { _ = try resolver.resolve(version: versionField) }
    let unsafe = try unsafe(description)
    add(
      DatabaseEntry(
        name: name, namespace: namespace, unsafe: unsafe,
        kind: .collection(
          CollectionDefinition(
            version: bump(), versionField: versionField, schema: structure, key: key,
            trigger: description["trigger"] ?? .null))))
  }

  /// Adds an index: `{name, collection, key, unique?, deprecated?, unsafe?}`. The key is a list of paths, or
  /// `{type, map}`.
  ///
  /// - Throws: ``DatabaseError/invalidIndexTarget(_:)``, ``DatabaseError/unresolvedPath(_:)``,
  ///   ``DatabaseError/invalidKeyType(_:)``, ``DatabaseError/prefixWithoutIdentifier``.
  public mutating func registerIndex(_ description: JSON, in namespace: String? = nil) throws(DatabaseError) {
    let name = try description.text("name")
    if let position = position(of: name, in: namespace) {
      guard var index = definition.entries[position].index else { return }
      if try description.flag("deprecated") == true, dialect.hasDeprecated { index.deprecated = true }
      definition.entries[position].kind = .index(index)
      return
    }
    let target = try description.text("collection")
    guard let position = positions[target], var collection = definition.entries[position].collection
    else { throw .invalidIndexTarget(target) }
    let key = try key(description, collection)
    let unsafe = try unsafe(description)
    let version = bump()
    collection.version = version
    collection.indexes.append(DatabaseEntry.fullName(name, in: namespace))
    definition.entries[position].kind = .collection(collection)
    add(
      DatabaseEntry(
        name: name, namespace: namespace, unsafe: unsafe,
        kind: .index(
          IndexDefinition(
            version: version, collection: target, unique: try description.flag("unique") == true,
            deprecated: dialect.hasDeprecated ? try description.flag("deprecated") == true : nil, key: key))))
  }

  public func build() -> DatabaseDefinition { definition }

  // MARK: Parts

  private func position(of name: String, in namespace: String?) -> Int? {
    positions[DatabaseEntry.fullName(name, in: namespace)]
  }

  private mutating func add(_ entry: DatabaseEntry) {
    var entry = entry
    if let fixed = entry.unsafeIdentifier {
      entry.id = fixed
    } else {
      entry.id = nextIdentifier
      nextIdentifier += 1
    }
    positions[entry.fullName] = definition.entries.count
    definition.entries.append(entry)
  }

  /// The version for a new entry; nil in releases without versions.
  private mutating func bump() -> Int? {
    guard dialect.hasVersions else { return nil }
    definition.version = fixedVersion ?? previousVersion + 1
    return definition.version
  }

  /// Adapts an entry of an existing file to the format of this release.
  private func adapt(_ entry: DatabaseEntry) -> DatabaseEntry {
    var entry = entry
    switch entry.kind {
    case .collection(var collection):
      collection.version = dialect.hasVersions ? collection.version ?? 0 : nil
      entry.kind = .collection(collection)
    case .index(var index):
      index.version = dialect.hasVersions ? index.version ?? 0 : nil
      index.deprecated = dialect.hasDeprecated ? index.deprecated ?? false : nil
      entry.kind = .index(index)
    }
    return entry
  }

  private func unsafe(_ description: JSON) throws(DatabaseError) -> JSON? {
    guard let unsafe = description["unsafe"], !unsafe.isNull else { return nil }
    guard unsafe["prefix"] != true || unsafe["id"]?.unsigned != nil else { throw .prefixWithoutIdentifier }
    return unsafe
  }

  private func key(_ description: JSON, _ collection: CollectionDefinition) throws(DatabaseError) -> IndexKey {
    guard case .array? = description["key"] else {
      guard let type = description["key"]?["type"], let map = description["key"]?["map"] else {
        throw .malformed("the field \"key\" must be a list, or an object with the fields \"type\" and \"map\"")
      }
      return .mapped(type: type, map: map)
    }
    let paths = try description.texts("key")
    let resolver = try FieldResolver(types, structure: collection.schema, sortsNumbers: sortsNumbers)
    for path in paths { _ = try resolver.resolve(index: path) }
    return .fields(paths)
  }
}
