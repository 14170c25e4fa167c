import ByteCoding
import HyperDB
import Hyperschema
import JSON

/// Refuses what is wrong in the description of a database, and what no node can run without code, or reach by a name.
struct DescriptionCheck {
  let description: Description

  /// Every database has these operations, so a description need not list them.
  static let membership: Set = ["add-writer", "remove-writer", "replace-indexers"]
  /// The ids of collections and indexes stay below that of the notes.
  static let maximumEntryCount = 200

  /// Checks the items as they are written.
  ///
  /// - Returns: the namespace.
  func items() throws(DescriptionError) -> String {
    let (namespace, whole) = (try namespace(), description.whole)
    for lists in [[Description.List.types], [.collections, .indexes], [.operations]] {
      var names: Set<ExactText> = []
      for item in lists.flatMap({ whole[$0] }) {
        guard names.insert(ExactText(item.fullName)).inserted else {
          throw description.wrong("the name is used twice", item)
        }
        try checkCommon(item, in: namespace)
      }
    }
    let types = TypeCheck(description)
    let schema = try types.schema()
    var builder = DatabaseBuilder(schema: schema)
    builder.sortsNumbers = true
    for item in whole[.collections] {
      try types.checkReference(item.json["schema"], "schema", item, at: ["schema"])
      try checkKey(item, of: item, schema, &builder)
    }
    for item in whole[.indexes] { try checkKey(item, of: collection(of: item), schema, &builder) }
    for item in whole[.operations] where item.has("program") {
      try types.checkReference(item.json["requestType"], "requestType", item, at: ["requestType"])
      if item.has("replyType") {
        try types.checkReference(item.json["replyType"], "replyType", item, at: ["replyType"])
      }
      try checkProgram(item)
    }
    return namespace
  }

  /// Checks what concerns the description as a whole.
  private func namespace() throws(DescriptionError) -> String {
    let (json, whole) = (description.json, description.whole)
    guard let namespace = json["namespace"]?.string, Self.isName(namespace), namespace != Definition.keyNamespace else {
      throw description.wrong(
        json["namespace"].map { "the namespace cannot be \($0)" } ?? "namespace is missing", at: ["namespace"],
        hint: "the namespace is the name of the database, and must have "
          + "\(Self.nameRule); \(Definition.keyNamespace) is reserved")
    }
    for member in ["databaseVersion", "databaseOffset", "dispatchOffset"]
    where member == "databaseVersion" ? description.databaseVersion != nil : json[member] != nil {
      throw description.wrong(
        "\(member) cannot be set, because the nodes assign versions and ids themselves", at: [member])
    }
    guard !whole[.collections].isEmpty else {
      let type = whole[.types].first
      throw description.wrong(
        "the schema must have at least one collection", at: ["collections"],
        hint: "a collection looks like {\"name\": \"\(type?.name ?? "order")\", \"schema\": "
          + "\"\(type?.fullName ?? "@\(namespace)/order")\", \"key\": [\"id\"]}")
    }
    guard whole[.collections].count + whole[.indexes].count <= Self.maximumEntryCount else {
      throw description.wrong("a schema can have at most \(Self.maximumEntryCount) collections and indexes", at: [])
    }
    return namespace
  }

  private func checkCommon(_ item: Description.Item, in namespace: String) throws(DescriptionError) {
    let isNamed = !item.has("namespace") || item.json["namespace"]?.string.map(Self.isName) == true
    guard isNamed, item.namespace != Definition.keyNamespace, item.list == .types || item.namespace == namespace else {
      throw description.wrong("the namespace must be \(namespace)", item, at: ["namespace"])
    }
    guard Self.isName(item.name) else {
      throw description.wrong("a name must have \(Self.nameRule)", item, at: ["name"])
    }
    for member in ["external", "versions", "trigger", "unsafe", "versionField"] where item.has(member) {
      throw description.wrong(
        "the field \"\(member)\" is not supported: it requires generated code, which this database does not run", item,
        at: [member])
    }
  }

  private func checkProgram(_ item: Description.Item) throws(DescriptionError) {
    let program = item.json["program"]
    guard program?["name"]?.string.map(Self.isName) == true, program?["version"]?.unsigned != nil,
      program?.object?.count == (program?["sha256"] == nil ? 2 : 3)
    else {
      throw description.wrong(
        "the field \"program\" must be an object like {\"name\": \"counter\", \"version\": 1}", item, at: ["program"])
    }
    guard program?["sha256"] == nil || Definition.pin(in: program) != nil else {
      throw description.wrong(
        "the field \"sha256\" must be the 64 hex digits that `sha256sum` prints", item, at: ["program", "sha256"])
    }
    let sharers = description.whole[.operations].map { $0.json["program"] }.filter {
      $0?["name"] == program?["name"] && $0?["version"] == program?["version"]
    }
    guard Set(sharers.compactMap(Definition.pin)).count < 2 else {
      throw description.wrong(
        "another operation specifies a different sha256 for the same program", item, at: ["program"])
    }
    guard NodeMethod(rawValue: item.name)?.wasLeftToDescriptions != false,
      !DatabaseOperation.Common.allCases.contains(where: { $0.rawValue < 14 && $0.name == item.name }),
      !["put-", "delete-", "get-", "list-"].contains(where: item.name.hasPrefix)
    else { throw description.wrong("the name is reserved for the built-in methods of a node", item, at: ["name"]) }
  }

  // MARK: Keys

  private func collection(of index: Description.Item) throws(DescriptionError) -> Description.Item {
    for member in ["unique", "deprecated"] {
      guard let flag = index.json[member], !flag.isNull, flag.bool == nil else { continue }
      throw description.wrong("\(member) must be true or false, not \(flag)", index, at: [member])
    }
    let (all, name) = (description.whole[.collections], index.json["collection"]?.string)
    if let found = all.first(where: { $0.fullName.isExactly(name ?? "") }) { return found }
    throw description.wrong(
      index.json["collection"].map { "collection \(name ?? "\($0)") does not exist" } ?? "collection is missing", index,
      at: ["collection"],
      hint: all.first { $0.isMeant(by: name ?? "") }.map { "did you mean \($0.fullName)?" }
        ?? "the collections are: \(all.map(\.fullName).joined(separator: ", "))")
  }

  /// Checks that the records of a collection can be sorted by the key of an item, and that each one has it.
  private func checkKey(
    _ item: Description.Item, of collection: Description.Item, _ schema: Schema, _ builder: inout DatabaseBuilder
  ) throws(DescriptionError) {
    func wrong(_ text: String, hint: String? = nil) -> DescriptionError {
      description.wrong(text, item, at: ["key"], hint: hint)
    }
    let (type, isIndex) = (collection.json["schema"]?.string ?? "", item.list == .indexes)
    guard case .structure(let record)? = schema.types[type]?.kind else {
      throw description.wrong(
        "the field \"schema\" must name a type with fields, but \(type) is not such a type", item, at: ["schema"])
    }
    guard item.json["key"]?["map"] == nil else {
      throw wrong("a key cannot be computed by a \"map\" function; list the fields of the key instead")
    }
    let paths = item.json["key"]?.array?.compactMap(\.string) ?? []
    guard !paths.isEmpty, Set(exactly: paths).count == item.json["key"]?.array?.count else {
      let example = item.json["key"]?.string ?? record.fields.first?.name ?? "id"
      throw wrong(
        "\"key\" must be a list of one or more field names without duplicates, like [\(JSON.string(example))]")
    }
    do throws(DatabaseError) {
      if isIndex {
        try builder.registerIndex(item.json, in: item.namespace)
      } else {
        try builder.registerCollection(item.json, in: item.namespace)
      }
    } catch {
      switch error {
      case .fieldNotFound(let path), .unresolvedPath(let path):
        throw wrong(
          "\(type) has no field \(path)", hint: "the fields are: \(record.fields.map(\.name).joined(separator: ", "))")
      case .invalidKeyType(let path):
        throw wrong(
          "the type of the field \(path) cannot be part of a key",
          hint:
            "a key field must be a single value of type string, uint, int, float64, date, buffer or "
            + "fixed32, or of an enum type that does not set \"strings\": true")
      default: throw wrong("\(error)")
      }
    }
    for path in paths {
      let fields = schema.types.fields(along: path, in: type)
      guard fields.count == 1 || isIndex else {
        throw wrong("the key field \(path) is nested in another field, which is allowed only in the key of an index")
      }
      if let kind = fields.last.map({ schema.types.target(of: $0.type) }), !isIndex,
        kind == "bool" || kind.hasPrefix("float")
      {
        throw wrong("the field \(path) is a \(kind), which is allowed only in the key of an index")
      }
      for field in fields.dropLast(isIndex && !item.has("unique") ? 1 : 0)
      where field.required != true && field.typeText != "bool" {
        throw wrong("the field \(field.name) is part of the key, so it needs \"required\": true")
      }
    }
  }

  private static let nameRule = "1 to 64 letters from a to z, digits, - and _"

  private static func isName(_ text: String) -> Bool {
    (1...64).contains(text.utf8.count) && text.first != "-"
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
  }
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
