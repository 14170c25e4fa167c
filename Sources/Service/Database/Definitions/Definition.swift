package import ByteCoding
package import HyperDB
import HypercoreCrypto
package import Hyperdispatch
import Hyperschema
package import JSON
@_exported public import SchemaJSON

/// All that members must agree on to compute the same database: its types, collections, indexes and operations.
///
/// It is built from a ``Description``, and travels in the log as JSON text: `{format, version, name, description, schema,
/// database, dispatch, programs}`. Three of these members are the files of the JavaScript builders. A registry has no
/// such text in its log until it is extended.
package final class Definition: Sendable {
  /// An operation that a program carries out.
  package struct Program: Sendable, Hashable {
    /// The name of the operation, and of its method.
    package let operation: String
    package let id: UInt64
    package let requestType: String
    /// Nil unless the program replies to its caller.
    package let replyType: String?
    /// `NAME@VERSION`. Another version is another file, so that a member with an old one waits instead of differing.
    package let fileName: String
    /// The SHA-256 that the file must have; nil for any file.
    package let pin: Fixed32?
  }

  package let text: [UInt8]
  package let hash: Fixed32
  /// 1 for the first definition of a database, and one more with each change. A registry begins with 0.
  package let version: Int
  /// The version 0 in a stored text marks a registry, so a registry's text counts its changes in `extension` instead.
  package let isRegistry: Bool
  /// The namespace.
  package let name: String
  /// What the user wrote.
  package let description: JSON
  package let specification: Specification
  package let database: DatabaseSchema
  package let dispatch: Dispatch
  package let types: SchemaTypes
  package let collections: [RecordCollection]
  /// These take no writes and have no methods. History and late writes still name them.
  package let droppedCollections: [RecordCollection]
  package let programs: [Program]

  /// Whether it is that of a registry without an extension.
  package var isBuiltIn: Bool { version == 0 }
  /// Whether the database had another one before.
  package var isChanged: Bool { version > (isRegistry ? 0 : 1) }
  /// What the operation that replaces it must name.
  package var asParent: Fixed32 { isBuiltIn ? Fixed32() : hash }

  static let keyNamespace = "keys"
  /// Format 2 has nullable fields, keys of more types, replies or dropped indexes. A JavaScript member needs newer files for it.
  private static let formats: [JSON] = [1, 2]
  /// The largest text, in bytes.
  private static let maximumSize = 1 << 20

  /// - Throws: when the text is not a definition, or one of a later format.
  package init(text: [UInt8]) throws {
    let json = try JSON(parsing: text)
    guard Self.formats.contains(json["format"] ?? .null), let name = json["name"]?.string,
      let version = json["version"]?.integer
    else {
      throw DescriptionError(
        .incompatible, "the schema has format \(json["format"] ?? .null), but only formats 1 and 2 are supported")
    }
    (self.text, hash, self.name, isRegistry) = (text, Blake2b.hash(text), name, version == 0)
    self.version = Int(version == 0 ? json["extension"]?.integer ?? 0 : version)
    let spellings = json["spellings"]?.array ?? []
    description = Description.setting(spellings, in: json["description"] ?? .null, namespace: name)
    let schema = try Schema(SchemaDefinition(ignoringNewerMembers: json["schema"] ?? .null))
    let database = try DatabaseSchema(
      DatabaseDefinition(json["database"] ?? .null), schema: schema, sortsNumbers: json["format"] != 1)
    let dispatch = try Dispatch(DispatchDefinition(json["dispatch"] ?? .null), schema: schema)
    let types = SchemaTypes(storing: schema)
    (self.database, self.dispatch, self.types) = (database, dispatch, types)
    specification = Specification(
      schema: schema.definition, database: database.definition, dispatch: dispatch.definition)
    func operation(_ short: String) throws(DispatchError) -> OperationDefinition {
      guard let found = dispatch.definition.operations.first(where: { $0.name == "@\(name)/\(short)" }) else {
        throw DispatchError("there is no operation \(short)")
      }
      return found
    }
    let all = try database.definition.entries.filter { $0.collection != nil }.map {
      try RecordCollection(
        $0, in: database.definition, operations: (operation("put-\($0.name)"), operation("delete-\($0.name)")),
        fills: json["fills"]?.array ?? [], spellings: spellings, isEntries: version == 0 && $0.id == 0, types)
    }
    (collections, droppedCollections) = (all.filter { !$0.isDropped }, all.filter(\.isDropped))
    programs = try (json["programs"]?.array ?? []).map { item in
      let short = item["operation"]?.string ?? ""
      let found = try operation(short)
      guard let program = item["program"]?.string, !program.contains("/"), let version = item["version"]?.unsigned
      else {
        throw DispatchError("the operation \(short) must specify its program with a valid name and version")
      }
      let replyType = item["replyType"]?.string
      _ = try replyType.map(types.encoding)
      return Program(
        operation: short, id: found.id, requestType: found.requestType, replyType: replyType,
        fileName: "\(program)@\(version)", pin: Self.pin(in: item))
    }
  }

  private init(_ other: Definition, hiding ids: Set<UInt64>) {
    (text, hash, version, isRegistry, name) = (other.text, other.hash, other.version, other.isRegistry, other.name)
    (description, specification, programs) = (other.description, other.specification, other.programs)
    (database, dispatch, types) = (other.database, other.dispatch, other.types)
    collections = other.collections.filter { !ids.contains($0.id) }
    droppedCollections = other.allCollections.filter { $0.isDropped || ids.contains($0.id) }
  }

  /// This definition without the collections that a later one has dropped, in which their names may mean others.
  package func hiding(droppedIn later: Definition) -> Definition {
    let ids = Set(later.droppedCollections.map(\.id))
    return collections.contains { ids.contains($0.id) } ? Definition(self, hiding: ids) : self
  }

  package var allCollections: [RecordCollection] { collections + droppedCollections }

  static func pin(in program: JSON?) -> Fixed32? {
    program?["sha256"]?.string.flatMap { Hex.decode($0) }.flatMap { Fixed32($0) }
  }

  /// Builds the first definition of a database, or the one after `previous`.
  package convenience init(_ description: Description, after previous: Definition?) throws {
    let text = try DefinitionBuilder(description, after: previous).text()
    guard text.count <= Self.maximumSize else {
      throw DescriptionError(
        .invalid, "\(description.name): the schema would have \(text.count) bytes, but the limit is \(Self.maximumSize)"
      )
    }
    try self.init(text: text)
  }

  package static func text(
    _ files: Specification, name: String, version: Int, isExtension: Bool = false, description: JSON,
    programs: [JSON] = [], fills: [JSON] = [], spellings: [JSON] = []
  ) -> [UInt8] {
    let types = TypeTable(files.schema.types)
    let isPlain =
      !files.schema.types.contains { types.structure($0.fullName)?.fields.contains(where: \.isNullable) == true }
      && files.database?.entries.contains { $0.index?.deprecated == true } != true
      && !programs.contains { $0["replyType"] != nil } && (version == 0 || (try? files.link()) != nil)
    let json: JSON = [
      "format": isPlain ? 1 : 2, "version": .integer(Int64(version)), "name": .string(name), "description": description,
      "schema": files.schema.json, "database": files.database?.json ?? .null, "dispatch": files.dispatch?.json ?? .null,
      "programs": .array(programs),
    ]
    var object = json.object ?? JSONObject()
    if isExtension { (object["version"], object["extension"]) = (.integer(0), json["version"]) }
    if !fills.isEmpty { object["fills"] = .array(fills) }
    if !spellings.isEmpty { object["spellings"] = .array(spellings) }
    object["description"] = Description.setting([], in: description, namespace: name)
    return JSON.object(object).utf8()
  }

  /// Whether JavaScript members that lack the operation `extend` can use a definition.
  package static func isOfFirstFormat(_ text: [UInt8]) -> Bool { (try? JSON(parsing: text))?["format"] != 2 }

  /// Whether members do the same with both. The descriptions may differ in their form.
  package func meansTheSame(as other: Definition) -> Bool {
    specification == other.specification && Set(programs) == Set(other.programs)
      && collections.map(\.fills) == other.collections.map(\.fills)
      && collections.map(\.spellings) == other.collections.map(\.spellings)
  }

  /// The collection with a name, with or without its namespace.
  package func collection(_ name: String) -> RecordCollection? {
    collections.first { $0.name.isExactly(name) || $0.fullName.isExactly(name) }
  }

  /// The collection of a change in the view's history, which may be dropped.
  package func historicCollection(_ fullName: String) -> RecordCollection? {
    collection(fullName) ?? droppedCollections.first { $0.fullName.isExactly(fullName) }
  }
}
