internal import Hypercore

/// A table, index, trigger or view that differs from the schema of a store.
public struct SchemaDifference: Sendable, Hashable {
  /// The kind of difference.
  public enum Kind: Sendable {
    /// The object does not belong to a store. A trigger, or an index with a constraint, could change what is written.
    case foreign
    /// The object has another definition than in a store.
    case changed
    /// The object is missing.
    case missing
  }

  /// The kind of difference.
  public let kind: Kind
  /// `table`, `index`, `trigger` or `view`.
  public let type: String
  /// The name of the object.
  public let name: String
}

extension SchemaDifference: CustomStringConvertible {
  /// A one-line message.
  public var description: String {
    switch kind {
    case .foreign: "the SQLite \(type) \(name) was not created by hypertools"
    case .changed: "the SQLite \(type) \(name) was changed"
    case .missing: "the SQLite \(type) \(name) is missing"
    }
  }
}

extension Corestore {
  /// The differences between the file and the schema of a store. None for a store in memory.
  public func schemaDifferences() throws -> [SchemaDifference] {
    guard let storage = context.storage as? SQLiteStorage else { return [] }
    return try read { try SchemaObject.differences(in: storage.database) }
  }

  /// Checks the pages of a store that no other process uses.
  ///
  /// - Throws: ``StoreError/corrupt(path:detail:)`` when one is damaged.
  public static func checkPages(directory: String) throws {
    let path = directory + "/" + SQLiteStorage.fileName
    let database = try Database(path: path, mode: .read, busyTimeoutMilliseconds: 0)
    if let problem = try database.texts("PRAGMA quick_check(1)").first(where: { $0 != "ok" }) {
      throw StoreError.corrupt(path: path, detail: problem)
    }
  }

  /// Restores the schema of a store that no other process uses, before anything is written to it.
  ///
  /// Removes objects that do not belong to a store. Creates changed tables again with their content, and all indexes
  /// from their tables.
  ///
  /// - Returns: the differences that it found.
  /// - Throws: ``StoreError/corrupt(path:detail:)`` when a table cannot be created from the existing content.
  @discardableResult
  public static func restoreSchema(directory: String) throws -> [SchemaDifference] {
    let path = directory + "/" + SQLiteStorage.fileName
    let database = try Database(path: path, mode: .write, busyTimeoutMilliseconds: 0)
    let differences = try SchemaObject.differences(in: database)
    let expected = try SchemaObject.expected(in: database)
    guard !differences.isEmpty else {
      try database.execute("REINDEX")
      return []
    }
    try database.execute("BEGIN EXCLUSIVE")
    do {
      for difference in differences where difference.kind == .foreign {
        try database.execute("DROP \(difference.type) IF EXISTS \(SchemaObject.quoted(difference.name))")
      }
      for object in expected where object.type == "table" && differences.contains(where: object.isMeant) {
        try object.makeAnew(in: database)
      }
      // Dropping a table also removed its indexes.
      for object in expected where try object.type == "index" && !object.isThere(in: database) {
        try database.execute("DROP INDEX IF EXISTS \(object.name); \(object.sql)")
      }
      try database.execute("REINDEX; COMMIT; VACUUM")
    } catch let error as StoreError {
      try? database.execute("ROLLBACK")
      if case .system(_, _, let detail) = error { throw StoreError.corrupt(path: path, detail: detail) }
      throw error
    }
    return differences
  }
}
