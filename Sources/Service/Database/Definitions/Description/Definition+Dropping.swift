import ByteCoding
import HyperDB
import Hyperschema
import JSON

/// A dropped collection stays in the definition as `NAME~ID`, which no description can spell (ADR 56). So its ids stay
/// taken, and later definitions can still decode its records and writes.
extension Definition {
  package static func isDropped(_ name: String) -> Bool { name.utf8.contains(UInt8(ascii: "~")) }

  /// The next definition, in which a collection has given up its name, as have its indexes, its operations, and the types that
  /// nothing else uses.
  ///
  /// - Parameter builtIn: the full names of types that must stay.
  package func dropping(_ collection: RecordCollection, keeping builtIn: [String]) throws -> Definition {
    let suffix = "~\(collection.id)"
    let types = ownTypes(of: collection, keeping: builtIn)
    let entries = Set([collection.fullName] + (collection.indexes + collection.droppedIndexes).map(\.fullName))
    let operations = Set(["put", "delete"].map { "@\(name)/\($0)-\(collection.name)" })
    func renamed(_ json: JSON, in names: Set<String>) -> JSON {
      if let items = json.array { return .array(items.map { renamed($0, in: names) }) }
      return json.string.flatMap { names.contains($0) ? .string($0 + suffix) : nil } ?? json
    }
    func renamed(item: JSON, in names: Set<String>) -> JSON {
      guard var object = item.object else { return item }
      let short = item["name"]?.string ?? ""
      if names.contains(item["namespace"]?.string.map { "@\($0)/\(short)" } ?? short) {
        object["name"] = .string(short + suffix)
      }
      for member in Self.typeMembers { object[member] = item[member].map { renamed($0, in: types) } }
      for member in ["collection", "indexes"] { object[member] = item[member].map { renamed($0, in: entries) } }
      object["fields"] = item["fields"]?.array.map { .array($0.map { renamed(item: $0, in: []) }) }
      return .object(object)
    }

    var next = try JSON(parsing: text).object ?? JSONObject()
    for (member, names) in [("schema", types), ("database", entries), ("dispatch", operations)] {
      var file = next[member]?.object ?? JSONObject()
      file["schema"] = file["schema"]?.array.map { .array($0.map { renamed(item: $0, in: names) }) }
      next[member] = .object(file)
    }
    for member in ["fills", "spellings"] {
      next[member] = next[member]?.array.map { .array($0.filter { !types.contains($0["type"]?.string ?? "") }) }
    }
    next["description"] = try Description(next["description"] ?? .null, name: "the present schema")
      .without([.types: types, .collections: entries, .indexes: entries, .operations: operations])
    next[isRegistry ? "extension" : "version"] = .integer(Int64(version + 1))
    return try Definition(text: JSON.object(next).utf8())
  }

  /// The members by which the three files name a type.
  private static let typeMembers = ["type", "alias", "key", "value", "schema", "requestType"]

  private func ownTypes(of collection: RecordCollection, keeping builtIn: [String]) -> Set<String> {
    let all = specification.schema.types
    let table = TypeTable(all)
    func reached(from roots: [String]) -> Set<String> {
      var (found, open) = (Set<String>(), roots)
      while let name = open.popLast() {
        guard let json = table[name]?.json, found.insert(name).inserted else { continue }
        for item in [json] + (json["fields"]?.array ?? []) { open += Self.typeMembers.compactMap { item[$0]?.string } }
      }
      return found
    }
    let used = reached(from: [collection.type, collection.keyType])
    let roots =
      all.map(\.fullName).filter { !used.contains($0) && !Self.isDropped($0) } + builtIn
      + collections.filter { $0 !== collection }.map(\.type)
      + programs.flatMap { [$0.requestType, $0.replyType].compactMap(\.self) }
    return used.subtracting(reached(from: roots))
  }
}
