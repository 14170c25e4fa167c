import ByteCoding
import HyperDB
import Hyperdispatch
import Hyperschema
import JSON

/// Checks whether one specification may replace another: data written under the old one must keep its meaning.
package struct Evolution {
  /// Incompatible changes, in the words of the reference implementation where it reports them too.
  private(set) var problems: [String] = []
  /// Allowed changes that alter how old data is read.
  package private(set) var warnings: [String] = []

  /// Whether the database is running. Its nodes fill new indexes, and cannot live with the other warnings.
  private let isRunning: Bool

  static let advice =
    "stored data depends on the old schema: keep the old definitions, and add new "
    + "types, optional fields, collections or operations at the end"

  package init(from old: Specification, to new: Specification, isRunning: Bool = false) {
    self.isRunning = isRunning
    compare(old.schema, new.schema)
    compare(old.database, new.database)
    compare(old.dispatch, new.dispatch)
    if isRunning { (problems, warnings) = (problems + warnings, []) }
  }

  /// - Throws: ``DescriptionError`` when there are problems.
  package func require() throws(DescriptionError) {
    guard let first = problems.first else { return }
    throw DescriptionError(.incompatible, first, hints: problems.dropFirst().map { "also: \($0)" } + [Self.advice])
  }

  // MARK: Types

  private mutating func compare(_ old: SchemaDefinition, _ new: SchemaDefinition) {
    if new.version < old.version {
      problems.append("The version of the schema cannot decrease from \(old.version) to \(new.version)")
    }
    var replay = SchemaBuilder(old)
    for type in new.types {
      do { try replay.register(type.json, in: type.namespace) } catch { problems.append(error.description) }
    }
    let (known, changed) = (TypeTable(old.types), TypeTable(new.types))
    for type in old.types {
      guard let next = changed[type.fullName] else {
        problems.append("A type was removed: \(type.fullName)")
        continue
      }
      if case .structure(let before) = type.kind, case .structure(let after) = next.kind {
        compare(type.fullName, before, after, since: old.version)
      }
      // The values of a map have no frame, so nothing tells whether an old one ends before the flags.
      if isRunning, case .record(_, let value) = type.kind, known.structure(value)?.flagsPosition == -1,
        changed.structure(value)?.flagsPosition != -1
      {
        problems.append(
          "Cannot add a first optional field to the type \(value), because the "
            + "map \(type.fullName) uses that type for its values")
      }
      if case .enumeration(let before) = type.kind, case .enumeration(let after) = next.kind,
        before.offset != after.offset || isRunning && before.strings != after.strings
      {
        problems.append("The values of an enum would change: \(type.fullName)")
      }
      if zip(type.versions, next.versions).contains(where: { $0 != $1 }) {
        problems.append("The version number of an existing field, enum value or alias cannot change: \(type.fullName)")
      }
      if next.versions.dropFirst(type.versions.count).contains(where: { $0 <= old.version }) {
        problems.append(
          "A new field or enum value must have a higher version number than the old schema: \(type.fullName)")
      }
    }
    for type in new.types where known[type.fullName] == nil {
      if type.versions.contains(where: { $0 <= old.version }) {
        problems.append("A new type must have a higher version number than the old schema: \(type.fullName)")
      }
    }
  }

  private mutating func compare(
    _ name: String, _ old: StructDefinition, _ new: StructDefinition, since version: Int
  ) {
    if old.compact != new.compact {
      problems.append("The setting \"compact\" of an existing type cannot change: \(name)")
    }
    if old.flagsPosition != new.flagsPosition, old.flagsPosition >= 0 {
      problems.append("The flagsPosition of a struct cannot change: \(name)")
    }
    for (before, after) in zip(old.fields, new.fields) {
      if before.array ?? false != after.array ?? false || before.record ?? false != after.record ?? false
        || before.inline ?? false != after.inline ?? false
      {
        problems.append("Field was modified: \(name)/\(after.name)")
      }
      if !before.name.isExactly(after.name) { warnings.append("\(name)/\(before.name) is now called \(after.name)") }
    }
    for field in new.fields.dropFirst(old.fields.count) where field.required == true {
      warnings.append(
        "The new field \(name)/\(field.name) is required, so existing operations "
          + "and requests, which lack it, would become unreadable")
    }
  }

  // MARK: Records

  private mutating func compare(_ old: DatabaseDefinition?, _ new: DatabaseDefinition?) {
    guard let old else { return }
    guard let new else { return problems.append("db.json was removed") }
    if new.version < old.version {
      problems.append("The version of the database cannot decrease from \(old.version) to \(new.version)")
    }
    let entries = Dictionary(new.entries.map { (ExactText($0.fullName), $0) }) { first, _ in first }
    for entry in old.entries {
      guard let next = entries[entry.fullName] else {
        problems.append("A collection or index was removed: \(entry.fullName)")
        continue
      }
      if entry.id != next.id {
        problems.append("Id of \(entry.fullName) changed. Was \(entry.id) but is now \(next.id)")
      }
      switch (entry.kind, next.kind) {
      case (.collection(let before), .collection(let after)): compare(entry.fullName, before, after)
      case (.index(let before), .index(let after)):
        if entry.json["key"] != next.json["key"] || !before.collection.isExactly(after.collection)
          || before.unique != after.unique
        {
          problems.append(
            "An existing index cannot change its key, its collection or whether it is unique: \(entry.fullName)")
        }
        if before.deprecated == true, after.deprecated != true {
          problems.append(
            "A deprecated index cannot be enabled again, because it was not kept up to date: \(entry.fullName)")
        }
      default: problems.append("A collection cannot become an index, nor the reverse: \(entry.fullName)")
      }
    }
  }

  private mutating func compare(_ name: String, _ old: CollectionDefinition, _ new: CollectionDefinition) {
    if old.key.map({ ExactText($0) }) != new.key.map({ ExactText($0) }) || !old.schema.isExactly(new.schema) {
      problems.append("An existing collection cannot change its key or the type of its records: \(name)")
    }
    if old.hasVersionPrefix != new.hasVersionPrefix {
      problems.append(
        "Existing records of \(name) would become unreadable: they are stored "
          + "without a version number, but the new schema expects one")
    }
    let known = Set(exactly: old.indexes)
    let added = new.indexes.filter { !known.contains($0) }
    if !added.isEmpty, !isRunning {
      warnings.append(
        "Existing records of \(name) will be missing from the new indexes "
          + "(\(added.joined(separator: ", "))); only records written from now on are added")
    }
  }

  // MARK: Operations

  private mutating func compare(_ old: DispatchDefinition?, _ new: DispatchDefinition?) {
    guard let old else { return }
    guard let new else { return problems.append("dispatch.json was removed") }
    if new.offset != old.offset {
      problems.append("Cannot change the hyperdispatch offset once it has been defined once")
    }
    if new.version < old.version {
      problems.append("The version of the operations cannot decrease from \(old.version) to \(new.version)")
    }
    let operations = Dictionary(new.operations.map { (ExactText($0.name), $0) }) { first, _ in first }
    for operation in old.operations {
      guard let next = operations[operation.name] else {
        problems.append("An operation was removed: \(operation.name)")
        continue
      }
      if next.id != operation.id { problems.append("Cannot change the assigned ID for handler: \(operation.name)") }
      if !next.requestType.isExactly(operation.requestType) {
        problems.append("Cannot alter the request type for a handler: \(operation.name)")
      }
    }
  }
}

extension CollectionDefinition {
  /// Whether stored values begin with the version they were written at.
  fileprivate var hasVersionPrefix: Bool { version ?? 0 > 0 && versionField == nil }
}
