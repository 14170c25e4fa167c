public import CompactEncoding
public import Hyperschema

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
    self.definition = definition
    self.schema = schema
    var compiler = DatabaseCompiler(
      schema: schema, maps: maps, schemaVersion: schemaVersion ?? schema.version,
      databaseVersion: databaseVersion ?? definition.version)
    try compiler.compile(definition)
    collections = compiler.collections
    indexes = compiler.indexes
    maintained = compiler.maintained
    names = compiler.names
    identifiers = Dictionary(
      compiler.collections.enumerated().map { ($1.key.id, $0) }, uniquingKeysWith: { first, _ in first })
  }

  func collection(_ name: String) -> Int? { if case .collection(let i)? = names[name] { i } else { nil } }
}
