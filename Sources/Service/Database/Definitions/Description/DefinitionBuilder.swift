import ByteCoding
import HyperDB
import Hyperdispatch
import Hyperschema
import JSON

/// Makes the text of a ``Definition`` from a description: it adds the operations and key types of the collections.
struct DefinitionBuilder {
  private let description: Description
  private let previous: Definition?

  private var isExtension: Bool { previous?.isRegistry == true }
  /// Lower ids are for the operations that all databases have, and those about models.
  private var firstID: UInt64 { isExtension ? 32 : 16 }

  init(_ description: Description, after previous: Definition?) {
    (self.description, self.previous) = (description.widened, previous)
  }

  func text() throws(DescriptionError) -> [UInt8] {
    let namespace = try DescriptionCheck(description: description).items()
    var stage = description.whole
    stage.lists[.operations] = []
    // The key types are made of the fields of records, so these come first.
    let plain = try build(stage, after: nil)
    let types = TypeTable(plain.schema.types)
    stage.lists[.types, default: []] += (plain.database?.entries ?? []).dropFirst(isExtension ? 1 : 0).compactMap {
      Self.keyType($0, types)
    }
    stage.lists[.operations] = try numbered(operations(in: namespace))
    // What is wrong by itself must not be reported as a wrong change.
    var whole = try build(stage, after: nil)
    if let previous {
      try ChangeCheck(description: description, previous: previous, next: whole).require()
      whole = try build(stage, after: previous.specification)
      guard whole.database?.entries.count ?? 0 <= DescriptionCheck.maximumEntryCount else {
        throw description.wrong(
          "a schema can have at most \(DescriptionCheck.maximumEntryCount) "
            + "collections and indexes, including dropped ones",
          at: [])
      }
      if isExtension { whole.database?.keepBytesOfEntries() }
      do { try Evolution(from: previous.specification, to: whole, isRunning: true).require() } catch {
        throw named(error)
      }
    }
    try JavaScriptCheck(whole, of: description).require()
    let programs = stage[.operations].compactMap { item -> JSON? in
      guard let name = item.json["program"]?["name"], let version = item.json["program"]?["version"] else { return nil }
      var program = JSONObject([("operation", .string(item.name)), ("program", name), ("version", version)])
      program["sha256"] = item.json["program"]?["sha256"]
      if item.has("replyType") { program["replyType"] = item.json["replyType"] }
      return .object(program)
    }
    return Definition.text(
      whole, name: namespace, version: (previous?.version ?? 0) + 1, isExtension: isExtension,
      description: description.json, programs: programs, fills: fieldMembers("fill"),
      spellings: fieldMembers("spelling"))
  }

  private func fieldMembers(_ name: String) -> [JSON] {
    description.whole[.types].flatMap { item in
      (item.json["fields"]?.array ?? []).filter { $0[name]?.isNull == false }.map { field -> JSON in
        ["type": .string(item.fullName), "field": field["name"] ?? .null, name: field[name] ?? .null]
      }
    }
  }

  private func build(_ stage: Description.Stage, after old: Specification?) throws(DescriptionError) -> Specification {
    do {
      let specification = try description.build(stage, after: old ?? Specification(), isEvolution: old != nil)
      try specification.link(sortsNumbers: true)
      return specification
    } catch {
      throw named(error as? DescriptionError ?? Description.refusal("\(error)", isEvolution: old != nil))
    }
  }

  private func named(_ error: DescriptionError) -> DescriptionError {
    DescriptionError(error.kind, "\(description.name): \(error)", hints: error.hints)
  }

  private static func keyType(_ entry: DatabaseEntry, _ types: TypeTable) -> Description.Item? {
    guard let collection = entry.collection else { return nil }
    let fields = collection.key.flatMap { types.fields(along: $0, in: collection.schema) }.map { field -> JSON in
      ["name": .string(field.name), "type": .string(field.type), "required": true]
    }
    return Description.Item(
      list: .types, name: entry.name, namespace: Definition.keyNamespace,
      json: ["name": .string(entry.name), "fields": .array(fields)])
  }

  /// The operations of the collections, then those of programs. A description may list the former to give them ids.
  private func operations(in namespace: String) throws(DescriptionError) -> [Description.Item] {
    var listed = description.whole[.operations].filter { !DescriptionCheck.membership.contains($0.name) }
    var derived: [Description.Item] = []
    for collection in description.whole[.collections] where !collection.isBuiltIn {
      let keyType = JSON.string("@\(Definition.keyNamespace)/\(collection.name)")
      for (verb, type) in [("put", collection.json["schema"] ?? .null), ("delete", keyType)] {
        let name = "\(verb)-\(collection.name)"
        var json = JSONObject([("requestType", type)])
        if let item = listed.firstIndex(where: { $0.name == name }).map({ listed.remove(at: $0) }) {
          guard verb == "delete" || item.json["requestType"] == type else {
            throw description.wrong("requestType must be \(type), the type of the collection's records", item)
          }
          if item.has("replyType") {
            throw description.wrong("only an operation with a program can have a replyType", item, at: ["replyType"])
          }
          json["id"] = item.json["id"]
        }
        derived.append(Description.Item(list: .operations, name: name, namespace: namespace, json: .object(json)))
      }
    }
    if let item = listed.first(where: { !$0.has("program") }) {
      throw description.wrong(
        "this operation needs the field \"program\"; only the put and delete "
          + "operations of a collection work without a program", item)
    }
    return derived + listed
  }

  /// An operation keeps its id, wherever the description has it now.
  private func numbered(_ operations: [Description.Item]) throws(DescriptionError) -> [Description.Item] {
    let taken = (previous?.dispatch.routes.map(\.id) ?? []) + operations.compactMap { $0.json["id"]?.unsigned }
    var last = max(taken.max() ?? 0, firstID - 1)
    var result = operations
    for (index, item) in operations.enumerated() {
      if let id = item.json["id"] {
        guard (firstID...1_000_000).contains(id.unsigned ?? 0) else {
          throw description.wrong("the field \"id\" must be a number from \(firstID) to 1000000", item)
        }
        continue
      }
      let known = previous?.dispatch.route(item.fullName)?.id
      if known == nil { last += 1 }
      var json = item.json.object ?? JSONObject()
      json["id"] = .integer(Int64(known ?? last))
      result[index].json = .object(json)
    }
    return result
  }
}

extension DatabaseDefinition {
  /// A new index gives its collection a version, which then stands before each record. No reader of entries expects that.
  fileprivate mutating func keepBytesOfEntries() {
    for (place, entry) in entries.enumerated() {
      if place == 0, var collection = entry.collection {
        collection.version = 0
        entries[place].kind = .collection(collection)
      } else if var index = entry.index, index.collection == entries[0].fullName {
        index.version = 0
        entries[place].kind = .index(index)
      }
    }
  }
}
