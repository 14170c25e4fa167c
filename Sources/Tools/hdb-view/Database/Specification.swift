import CompactEncoding
import HyperDB
import Hyperdispatch
import Hyperschema
import IndexEncoder
import JSON
import Registry
import SchemaToolKit
import ToolKit

/// The definition of a database: its types, its collections and indexes, and optionally its operations.
struct Specification {
  let texts: [DefinitionFile: String]
  let types: FieldTypes
  let database: DatabaseSchema
  let dispatch: DispatchDefinition?
  /// Nil unless it was found in the view.
  private(set) var definition: Definition?
  /// Whether it stands in for the definition of a view that has no blocks yet.
  var isAssumed = false

  static var registry: Specification {
    Specification(
      texts: [
        .schema: RegistrySpecification.schemaText, .database: RegistrySpecification.databaseText,
        .dispatch: RegistrySpecification.dispatchText,
      ], types: FieldTypes(RegistrySpecification.schema), database: RegistrySpecification.database,
      dispatch: RegistrySpecification.dispatch.definition)
  }

  init(_ definition: Definition) {
    guard !definition.isBuiltIn else {
      self = .registry
      return
    }
    let dispatch = definition.dispatch.definition
    self.init(
      texts: [
        .schema: definition.specification.schema.text(), .database: definition.database.definition.text,
        .dispatch: dispatch.text,
      ], types: FieldTypes(definition.types.schema), database: definition.database, dispatch: dispatch)
    self.definition = definition
  }

  private init(
    texts: [DefinitionFile: String], types: FieldTypes, database: DatabaseSchema, dispatch: DispatchDefinition?
  ) {
    self.texts = texts
    self.types = types
    self.database = database
    self.dispatch = dispatch
  }

  /// Reads the files in a folder. The file with the operations may be missing.
  init(directory: String, _ hyperschema: HyperschemaOption) throws {
    let schemaFile = try SchemaFile(in: directory, hyperschema)
    let databaseFile = try Self.read(.database, directory)
    let dispatchFile = try DefinitionFile.dispatch.existingPath(in: directory).map { _ in
      try Self.read(.dispatch, directory)
    }
    let schema = schemaFile.schema
    let database = try Self.compile(databaseFile.path) {
      let definition = try DatabaseDefinition(databaseFile.json)
      return try DatabaseSchema(definition, schema: schema, maps: Self.maps(of: definition))
    }
    let dispatch = try dispatchFile.map { file in
      try Self.compile(file.path) { try Dispatch(DispatchDefinition(file.json), schema: schema).definition }
    }
    var texts: [DefinitionFile: String] = [.schema: schemaFile.text, .database: databaseFile.text]
    texts[.dispatch] = dispatchFile?.text
    self.init(texts: texts, types: FieldTypes(schema), database: database, dispatch: dispatch)
  }

  /// Placeholders for the functions of mapped indexes, which are needed only for writing.
  private static func maps(of definition: DatabaseDefinition) -> [String: DatabaseSchema.Map] {
    var maps: [String: DatabaseSchema.Map] = [:]
    for entry in definition.entries {
      if case .mapped(_, let code)? = entry.index?.key { maps[code.string ?? code.text()] = { _, _ in [] } }
    }
    return maps
  }

  // MARK: Files

  private static func read(
    _ file: DefinitionFile, _ directory: String
  ) throws -> (path: String, text: String, json: JSON) {
    let path = file.path(in: directory)
    var reader = try RecordReader(path: path, framing: .text)
    let bytes = try reader.next() ?? []
    return (path, String(decoding: bytes, as: UTF8.self), try JSONFile.parse(bytes, path: path))
  }

  private static func compile<T>(_ path: String, _ body: () throws -> T) throws -> T {
    do {
      return try body()
    } catch {
      throw ToolError(
        .incompatible, "\(path): \(error)", hint: "`registry-admin schema` builds and checks schema files")
    }
  }
}

// MARK: Names

extension Specification {
  /// Whether a key in the bee does not belong to an index. It may belong to a record, or be unknown to this definition.
  func isRecord(_ key: [UInt8]) -> Bool {
    var reader = IndexKeyReader(key)
    guard let id = try? reader.uint() else { return true }
    return !database.definition.entries.contains { $0.id == id && $0.index != nil }
  }

  /// Whether our nodes write the database, and not only its files are known.
  var isOfNode: Bool { definition != nil || database === RegistrySpecification.database }

  /// The collection of an entry, as queries need it.
  func records(of entry: SpecificationEntry) throws -> RecordCollection {
    try (isOfNode ? definition ?? .registry : nil)?.collection(entry.collection.fullName)
      ?? RecordCollection(entry.collection, in: database.definition, SchemaTypes(storing: types.schema))
  }

  var collections: [SpecificationEntry] { entries.filter { $0.definition.collection != nil } }

  var entries: [SpecificationEntry] {
    // Our nodes empty what is dropped.
    database.definition.entries
      .filter { definition == nil || $0.index?.deprecated != true && !Definition.isDropped($0.name) }
      .map { SpecificationEntry($0, self) }
  }

  /// With the dropped ones, whose changes stay in the history.
  var allCollections: [SpecificationEntry] {
    database.definition.entries.filter { $0.collection != nil }.map { SpecificationEntry($0, self) }
  }

  /// Finds a collection or index by its name, with or without the namespace. An index may also go without the name of its
  /// collection, as in calls: `by-type` for `entry-by-type`.
  func entry(named name: String) throws -> SpecificationEntry {
    let entries = definition != nil && Definition.isDropped(name) ? allCollections : entries
    if let exact = entries.first(where: { $0.name.isExactly(name) }) { return exact }
    var found = entries.filter { $0.definition.name.isExactly(name) }
    if found.isEmpty { found = entries.filter { $0.definition.name.isExactly("\($0.collection.name)-\(name)") } }
    if found.count == 1 { return found[0] }
    let names = (found.isEmpty ? entries : found).map(\.name).joined(separator: ", ")
    throw ToolError(
      .usage,
      found.isEmpty
        ? "no collection or index is called \(name)" : "the name \(name) matches more than one collection or index",
      hint: isAssumed
        ? "the view is still empty, so only the names of the built-in registry are known; if the "
          + "database has its own schema, try again once its first blocks have arrived"
        : "choose one of: \(names)")
  }

  /// Finds a collection by name; without a name, the only one, or the entries of a registry.
  func collection(named name: String?) throws -> SpecificationEntry {
    guard let name else { return try onlyCollection(option: " with --collection") }
    let entry = try entry(named: name)
    if entry.definition.collection != nil { return entry }
    throw ToolError(
      .usage, "this command needs a collection, but \(entry.name) is an index",
      hint: "\(here: "hdb-view find") searches indexes")
  }

  /// - Parameter option: how the user names one, for the message.
  func onlyCollection(option: String = "") throws -> SpecificationEntry {
    let collections = collections
    if collections.count == 1 || definition?.isRegistry == true { return collections[0] }
    if collections.isEmpty {
      throw ToolError(.usage, "there are no records to read, because the schema defines no collection")
    }
    throw ToolError(
      .usage, "the database has several collections, so you must name the collection to read\(option)",
      hint: "the collections are: \(collections.map(\.name).joined(separator: ", "))")
  }
}
