public import CompactEncoding
public import Hyperschema
package import IndexEncoder

/// A definition compiled together with the schema of its records. Any number of databases can use it.
public final class DatabaseSchema: Sendable {
  /// A function that computes the keys of a mapped index from a record and the database's context.
  public typealias Map = @Sendable (_ record: Value, _ context: Value) throws -> [Value]

  /// The definition that the schema was compiled from.
  public let definition: DatabaseDefinition
  /// The schema of the records.
  public let schema: Schema

  let collections: [CollectionPlan]
  let indexes: [IndexPlan]
  /// The indexes that are updated on changes, by collection, in the order of the definition.
  let maintained: [[IndexPlan]]
  let names: [ExactText: Target]
  /// The index of the collection with each id.
  let identifiers: [UInt64: Int]

  /// The entry that a name refers to.
  enum Target {
    case collection(Int)
    case index(Int)
  }

  /// Compiles a definition.
  ///
  /// - Parameters:
  ///   - maps: the functions of mapped indexes, by their name in the definition.
  ///   - schemaVersion: the schema version at which records are written and read; by default the schema's own.
  ///   - databaseVersion: the version of the definition that is stored with new records; by default its own.
  /// - Throws: ``DatabaseError`` when a name or path cannot be resolved.
  public init(
    _ definition: DatabaseDefinition, schema: Schema, maps: [String: Map] = [:], schemaVersion: Int? = nil,
    databaseVersion: Int? = nil
  ) throws(DatabaseError) {
    (self.definition, self.schema) = (definition, schema)
    var compiler = DatabaseCompiler(
      schema: schema, maps: maps, schemaVersion: schemaVersion ?? schema.version,
      databaseVersion: databaseVersion ?? definition.version, sortsNumbers: false)
    try compiler.compile(definition)
    (collections, indexes, maintained) = (compiler.collections, compiler.indexes, compiler.maintained)
    (names, identifiers) = (compiler.names, compiler.identifiers)
  }

  /// - Parameter sortsNumbers: whether keys may have signed numbers, fractions, dates and nullable fields.
  package init(
    _ definition: DatabaseDefinition, schema: Schema, maps: [String: Map] = [:], sortsNumbers: Bool
  ) throws(DatabaseError) {
    (self.definition, self.schema) = (definition, schema)
    var compiler = DatabaseCompiler(
      schema: schema, maps: maps, schemaVersion: schema.version, databaseVersion: definition.version,
      sortsNumbers: sortsNumbers)
    try compiler.compile(definition)
    (collections, indexes, maintained) = (compiler.collections, compiler.indexes, compiler.maintained)
    (names, identifiers) = (compiler.names, compiler.identifiers)
  }

  /// The keys of the bee that a search in a collection or an index reads.
  package func keys(of name: String, _ range: Bounds<Value>) throws -> KeyRange {
    switch names[name] {
    case .collection(let position): return try collections[position].key.encode(range: range)
    case .index(let position):
      let index = indexes[position]
      return try index.key.encode(range: range, naming: index.map == nil ? nil : index.mappedCount)
    case nil: throw DatabaseError.unknownIndex(name)
    }
  }

  /// The record in an entry of the bee; nil for an entry of an index.
  package func record(key: [UInt8], value: [UInt8]) throws -> (collection: String, record: Value)? {
    var reader = IndexKeyReader(key)
    guard let id = try? reader.uint(), let plan = identifiers[id].map({ collections[$0] }) else { return nil }
    return (plan.name, .object(try plan.decode(key: key, value: value).record))
  }

  func collection(_ name: String) -> Int? { if case .collection(let i)? = names[name] { i } else { nil } }
}
