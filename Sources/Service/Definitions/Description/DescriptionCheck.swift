import ByteCoding
import HyperDB
import Hyperschema
import JSON

/// Refuses what a description may say, but no node can run without code, or reach by a name.
struct DescriptionCheck {
  let description: Description

  /// Methods and routes that every node has.
  private static let ownNames: Set = [
    "describe", "write", "outcome", "status", "node-status", "wait-signed", "add-plain-writer", "set-schema", "reindex",
  ]
  /// Every database has these operations, so a description need not list them.
  static let membership: Set = ["add-writer", "remove-writer", "replace-indexers"]
  /// The ids of collections and indexes stay below that of the notes.
  private static let maximumEntryCount = 200

  /// Checks the items as they are written.
  ///
  /// - Returns: the namespace.
  func items() throws(DescriptionError) -> String {
    let (json, whole) = (description.json, description.whole)
    guard let namespace = json["namespace"]?.string, Self.isName(namespace), namespace != Definition.keyNamespace else {
      throw wrong("namespace must name the database with \(Self.nameRule), and not be \(Definition.keyNamespace)")
    }
    for member in ["databaseVersion", "databaseOffset", "dispatchOffset"] where json[member] != nil {
      throw wrong("\(member) cannot be used: the nodes count versions and ids themselves")
    }
    guard !whole[.collections].isEmpty else { throw wrong("there are no collections") }
    guard whole[.collections].count + whole[.indexes].count <= Self.maximumEntryCount else {
      throw wrong("there are more than \(Self.maximumEntryCount) collections and indexes")
    }
    for list in Description.List.allCases {
      var names: Set<ExactText> = []
      for item in whole[list] {
        guard names.insert(ExactText(item.fullName)).inserted else { throw wrong("it is described twice", list, item) }
        guard item.namespace != Definition.keyNamespace, list == .types || item.namespace == namespace else {
          throw wrong("it must be in the namespace \(namespace)", list, item)
        }
        guard list == .types || Self.isName(item.name) else { throw wrong("a name has \(Self.nameRule)", list, item) }
        try check(item, list)
      }
    }
    return namespace
  }

  private func check(_ item: Description.Item, _ list: Description.List) throws(DescriptionError) {
    for member in ["external", "versions", "trigger", "unsafe", "versionField", "deprecated"] {
      guard let value = item.json[member], !value.isNull, value != false else { continue }
      throw wrong("\(member) is not supported in a database that runs without code", list, item)
    }
    switch list {
    case .types:
      var names: Set<ExactText> = []
      for name in (item.json["fields"]?.array ?? []).compactMap({ $0["name"]?.string }) {
        guard names.insert(ExactText(name)).inserted else { throw wrong("two fields are called \(name)", list, item) }
        guard !name.isEmpty, !name.contains(".") else {
          throw wrong("the name of the field \"\(name)\" is empty or has a dot", list, item)
        }
      }
    case .collections, .indexes:
      guard item.json["key"]?["map"] == nil else { throw wrong("a key with a map needs code", list, item) }
      let key = item.json["key"]?.array ?? []
      guard !key.isEmpty, Set(exactly: key.compactMap(\.string)).count == key.count else {
        throw wrong("key must list one or more different fields", list, item)
      }
    case .operations:
      guard let program = item.json["program"] else { return }
      guard program["name"]?.string.map(Self.isName) == true, program["version"]?.unsigned != nil,
        program.object?.count == 2
      else { throw wrong("program must be like {\"name\": \"counter\", \"version\": 1}", list, item) }
      guard !Self.ownNames.union(Self.membership).contains(item.name),
        !["put-", "delete-", "get-", "list-"].contains(where: item.name.hasPrefix)
      else { throw wrong("the name belongs to the methods that every node has", list, item) }
    }
  }

  /// Checks that every record has every key, now that the types are known.
  func keys(_ database: DatabaseDefinition, _ types: TypeTable) throws(DescriptionError) {
    for entry in database.entries {
      let owner = entry.index.flatMap { index in database.entries.first { $0.fullName == index.collection } } ?? entry
      let mustBeGiven = entry.index?.unique ?? true
      let place = "\(entry.index == nil ? "collections" : "indexes"): \(entry.name)"
      for path in entry.keyPaths {
        let fields = types.fields(along: path, in: owner.collection?.schema ?? "")
        guard fields.count == 1 || entry.index != nil else {
          throw wrong("\(place): the key \(path) is inside another field; only an index can have such a key")
        }
        for field in fields.dropLast(mustBeGiven ? 0 : 1) where field.required != true && field.type != "bool" {
          throw wrong("\(place): the field \(field.name) is part of the key, so it needs \"required\": true")
        }
      }
    }
  }

  private static let nameRule = "1 to 64 letters from a to z, digits, - and _"

  private static func isName(_ text: String) -> Bool {
    (1...64).contains(text.utf8.count) && text.first != "-"
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
  }

  func wrong(_ text: String, _ list: Description.List, _ item: Description.Item) -> DescriptionError {
    wrong("\(list.rawValue): \(item.name): \(text)")
  }

  private func wrong(_ text: String) -> DescriptionError { DescriptionError(.invalid, "\(description.name): \(text)") }
}

extension DatabaseEntry {
  var keyPaths: [String] { if case .fields(let paths)? = index?.key { paths } else { collection?.key ?? [] } }
}

extension TypeTable {
  /// The fields that a dotted path leads through.
  func fields(along path: String, in type: String) -> [FieldDefinition] {
    var found: [FieldDefinition] = []
    for name in path.split(separator: ".").map(String.init) {
      guard let field = structure(found.last?.type ?? type)?.fields.first(where: { $0.name.isExactly(name) }) else {
        break
      }
      found.append(field)
    }
    return found
  }
}
