public import CompactEncoding
@_exported public import Definitions
public import HyperDB
public import Hyperdispatch
public import Hyperschema
import JSON

/// The three files that define the registry's formats, as text and compiled. They are built from its description,
/// `examples/registry-schema.json`.
///
/// They extend the files of the JavaScript workshop (schema version 1, dispatch version 2, database version 0) without
/// changing any id, byte or key in them.
public enum RegistrySpecification {
  static let description = must { try JSON(parsing: PackageResources.registry_schema_json) }
  static var parts: Description { must { try Description(description, name: "the registry") } }
  static let files = must { try parts.build(after: nil) }

  /// The text of `schema.json`.
  public static let schemaText = files.schema.text()
  /// The text of `dispatch.json`.
  public static let dispatchText = dispatch.definition.text
  /// The text of `db.json`.
  public static let databaseText = database.definition.text

  /// The types of the registry.
  public static let schema: Schema = must { try Schema(files.schema) }

  /// The types of the registry, and those that only calls need: logs and databases, and so `schema.json`, never have them.
  public static let callSchema: Schema = must {
    func text(_ name: String) -> JSON { ["name": .string(name), "required": true, "type": "string", "version": 1] }
    let renaming: JSON = [
      "name": "renaming", "namespace": "registry", "compact": false, "flagsPosition": -1,
      "fields": [text("name"), text("newName")],
    ]
    let forcedWriter: JSON = [
      "name": "forced-writer", "namespace": "registry", "compact": false, "flagsPosition": 1,
      "fields": [
        ["name": "key", "required": true, "type": "buffer", "version": 1],
        ["name": "force", "type": "bool", "version": 1],
      ],
    ]
    var definition = schema.definition
    definition.types += try SchemaDefinition(["version": 1, "schema": [renaming, forcedWriter]]).types
    return try Schema(definition)
  }

  /// The operations of the registry.
  public static let dispatch: Dispatch = Definition.registry.dispatch

  /// The collection of entries and its indexes.
  public static let database: DatabaseSchema = Definition.registry.database

  /// The field names of an entry, shared by all entries as dynamic values.
  public static let entryLayout = Record.Layout(["name", "driveKey", "type", "description", "owner"])

  /// The description is a constant, so an error in it is a programming error.
  static func must<T>(_ body: () throws -> T) -> T {
    do { return try body() } catch { preconditionFailure("the registry's own files do not compile: \(error)") }
  }
}

extension Definition {
  package static let registry = RegistrySpecification.must {
    let (files, description) = (RegistrySpecification.files, RegistrySpecification.description)
    return try Definition(text: text(files, name: "registry", version: 0, description: description))
  }

  /// The definition of a new database. A description equal to the built-in registry's gives ``registry``.
  package static func first(_ description: Description) throws -> Definition {
    (try? description.build(after: nil)) == registry.specification ? registry : try Definition(description, after: nil)
  }

  /// The definition that follows this one. For a registry, the description has only what extends it.
  package func changed(to description: Description) throws -> Definition {
    guard isRegistry else { return try Definition(description, after: self) }
    let next = try Definition(description.extending(RegistrySpecification.parts), after: self)
    let added = next.methodNames.filter { method($0) == nil }
    if let name = added.first(where: { RegistryMethod.named($0) != nil || $0 == ModelOperation.method }) {
      throw DescriptionError(
        .invalid,
        "the schema would add the method \(name), but every registry already has "
          + "a built-in method of that name; choose another name")
    }
    // The change feed uses these collection names for versions and branches.
    if let name = ["version", "ref"].first(where: { next.collection($0) != nil }) {
      throw DescriptionError(
        .invalid, "the collection name \(name) is reserved for the change feed of a registry: choose another name")
    }
    // Tools know the built-in indexes by their short names, too.
    for entry in next.database.definition.entries.dropFirst(Self.registry.database.definition.entries.count) {
      guard let index = RecordCollection.entries.index(entry.name) else { continue }
      throw DescriptionError(
        .invalid, "the name \(entry.name) is reserved for the registry's index \(index.name): choose another name")
    }
    return next
  }
}

extension RecordCollection {
  /// The collection that every registry has, without the indexes of an extension.
  package static let entries = Definition.registry.collections[0]
}
