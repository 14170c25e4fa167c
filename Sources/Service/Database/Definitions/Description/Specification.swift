import CompactEncoding
package import HyperDB
package import Hyperdispatch
package import Hyperschema
import JSON

/// The three definitions that belong together: types, records, operations.
package struct Specification: Equatable, Sendable {
  package var schema: SchemaDefinition
  package var database: DatabaseDefinition?
  package var dispatch: DispatchDefinition?

  package init(
    schema: SchemaDefinition = SchemaDefinition(), database: DatabaseDefinition? = nil,
    dispatch: DispatchDefinition? = nil
  ) {
    (self.schema, self.database, self.dispatch) = (schema, database, dispatch)
  }

  /// Whether both are equal. Compares the sizes first, which is faster than comparing every type.
  func isSame(as other: Specification) -> Bool {
    schema.types.count == other.schema.types.count
      && database?.entries.count == other.database?.entries.count
      && dispatch?.operations.count == other.dispatch?.operations.count && self == other
  }

  // MARK: Linking

  /// Compiles all three definitions, and so checks that every name exists, every type has a layout and every key has
  /// an order.
  package func link(sortsNumbers: Bool = false) throws {
    let compiled = try compileSchema()
    if let dispatch {
      _ = try Dispatch(dispatch, schema: compiled)
      try checkOperations(dispatch)
    }
    if let database {
      _ = try DatabaseSchema(database, schema: compiled, maps: Self.placeholders(database), sortsNumbers: sortsNumbers)
      try checkEntries(database)
    }
    for type in schema.types {
      for version in type.versions where version > schema.version {
        throw SchemaError("\(type.fullName) has version \(version), but the schema has version \(schema.version)")
      }
    }
  }

  /// The compiled types. Assumes that code provides whatever the schema leaves to code.
  func compileSchema() throws(SchemaError) -> Schema {
    var options = SchemaOptions()
    options.assumeCode(of: schema.types)
    return try Schema(schema, options: options)
  }

  private static func placeholders(_ database: DatabaseDefinition) -> [String: DatabaseSchema.Map] {
    var maps: [String: DatabaseSchema.Map] = [:]
    for entry in database.entries {
      if case .mapped(_, let map)? = entry.index?.key, let name = map.string { maps[name] = { _, _ in [] } }
    }
    return maps
  }

  private func checkOperations(_ dispatch: DispatchDefinition) throws(DispatchError) {
    var names: [UInt64: String] = [:]
    for operation in dispatch.operations {
      if let other = names.updateValue(operation.name, forKey: operation.id) {
        throw DispatchError("\(other) and \(operation.name) both have ID \(operation.id)")
      }
    }
  }

  private func checkEntries(_ database: DatabaseDefinition) throws(DatabaseError) {
    var names: [UInt64: String] = [:]
    for entry in database.entries {
      if let other = names.updateValue(entry.fullName, forKey: entry.id) {
        throw .malformed("\(other) and \(entry.fullName) both have id \(entry.id)")
      }
    }
  }
}

extension TypeDefinition {
  var versions: [Int] {
    switch kind {
    case .alias(_, let version): [version]
    case .enumeration(let definition): definition.keys.map(\.version)
    case .structure(let definition): definition.fields.map(\.version)
    case .array, .record, .external, .versioned: []
    }
  }
}
