import HyperDB
import Hyperdispatch
import Hyperschema
import JSON

/// Builds the three definitions from the stages of a description. The cost of a stage depends on its own size, not on
/// the earlier stages.
struct SpecificationBuilder {
  private let description: Description
  private let previous: Specification
  private var schema: SchemaBuilder
  private var database: DatabaseBuilder?
  private var dispatch: DispatchBuilder?

  /// Creates a builder on top of existing definitions. `description` sets the offsets of new ids.
  init(after previous: Specification, _ description: Description) {
    self.description = description
    self.previous = previous
    schema = SchemaBuilder(previous.schema)
  }

  /// The result of the stages that were added so far.
  var specification: Specification {
    Specification(
      schema: schema.definition, database: database?.build() ?? previous.database,
      dispatch: dispatch?.build() ?? previous.dispatch)
  }

  mutating func add(_ stage: Description.Stage) throws {
    for item in stage[.types] { try schema.register(item.json, in: item.namespace) }
    try schema.endStage()
    let (collections, indexes, operations) = (stage[.collections], stage[.indexes], stage[.operations])
    if database == nil, previous.database != nil || !collections.isEmpty || !indexes.isEmpty {
      database = DatabaseBuilder(
        stagesAfter: previous.database ?? DatabaseDefinition(), offset: description.databaseOffset,
        version: description.databaseVersion)
    }
    database?.sortsNumbers = description.isOfDefinition
    try database?.stage(schema.types) { try Self.register(collections, indexes, in: &$0) }
    if dispatch == nil, previous.dispatch != nil || !operations.isEmpty {
      dispatch = try DispatchBuilder(stagesAfter: previous.dispatch, offset: description.dispatchOffset)
    }
    try dispatch?.stage(schema.types, numbered: stage.numbered) { try Self.register(operations, in: &$0) }
  }

  // MARK: Records

  private static func register(
    _ collections: [Description.Item], _ indexes: [Description.Item], in builder: inout DatabaseBuilder
  ) throws {
    for item in collections { try builder.registerCollection(item.json, in: item.namespace) }
    for item in indexes { try builder.registerIndex(item.json, in: item.namespace) }
    for item in collections { try compare(item, builder[item.fullName]?.collection) }
    for item in indexes { try compare(item, builder[item.fullName]?.index) }
  }

  /// Refuses changes that the builder would silently ignore.
  private static func compare(_ item: Description.Item, _ found: CollectionDefinition?) throws {
    guard let found else { throw changed(item, "is already the name of an index") }
    let key = item.json["key"]?.array?.compactMap(\.string) ?? []
    guard key == found.key, item.json["schema"]?.string == found.schema else {
      throw changed(item, "cannot change its key or schema")
    }
  }

  private static func compare(_ item: Description.Item, _ found: IndexDefinition?) throws {
    guard let found else { throw changed(item, "is already the name of a collection") }
    let isSameKey: Bool
    switch found.key {
    case .fields(let paths): isSameKey = item.json["key"] == .array(paths.map { .string($0) })
    case .mapped(let type, let map): isSameKey = item.json["key"] == ["type": type, "map": map]
    }
    guard isSameKey, item.json["collection"]?.string == found.collection,
      (item.json["unique"] == true) == found.unique
    else { throw changed(item, "cannot change its key, collection or uniqueness") }
  }

  private static func changed(_ item: Description.Item, _ what: String) -> DescriptionError {
    Description.refusal("\(item.fullName) \(what)", isEvolution: true)
  }

  // MARK: Operations

  private static func register(_ operations: [Description.Item], in builder: inout DispatchBuilder) throws {
    for item in operations {
      guard let type = item.json["requestType"]?.string else {
        throw DispatchError("\(item.fullName): requestType is missing")
      }
      let id = item.json["id"]
      if let id, id.unsigned == nil { throw DispatchError("\(item.fullName): id must be a number") }
      try builder.register(item.fullName, requestType: type, id: id?.unsigned)
    }
  }
}
