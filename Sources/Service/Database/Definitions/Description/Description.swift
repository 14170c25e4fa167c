import ByteCoding
package import JSON

/// The description from which the three files are built: types, collections, indexes and operations in the order of
/// their registration, optionally in stages; see `registry-admin(1)`.
package struct Description {
  enum List: String, CaseIterable {
    case types, collections, indexes, operations

    /// The members that an item may have. The builders would silently ignore others.
    var members: Set<String> {
      switch self {
      case .types:
        [
          "name", "namespace", "compact", "flagsPosition", "fields", "alias", "enum", "offset", "strings", "array",
          "type", "record", "key", "value", "external", "versions",
        ]
      case .collections: ["name", "namespace", "schema", "key", "versionField", "trigger", "unsafe"]
      case .indexes: ["name", "namespace", "collection", "key", "unique", "deprecated", "unsafe"]
      case .operations: ["name", "namespace", "requestType", "replyType", "id", "program"]
      }
    }
  }

  /// A type, collection, index or operation.
  struct Item {
    var list: List
    var name: String
    var namespace: String?
    var json: JSON
    var place: SourceLines.Place = []
    /// Whether every registry has it.
    var isBuiltIn = false
    var fullName: String { namespace.map { "@\($0)/\(name)" } ?? name }
    /// Whether an operation has no `id` of its own and gets the next number.
    var isNumbered: Bool { json["id"] == nil }
    /// What messages call it.
    var subject: String { "\(list == .indexes ? "index" : list.rawValue.dropLast()) \(name)" }

    /// Whether a member says anything.
    func has(_ member: String) -> Bool { json[member].map { !$0.isNull && $0 != false } ?? false }

    /// Whether a reference that leads nowhere has the item's name, in another namespace or another case.
    func isMeant(by reference: String) -> Bool {
      reference.split { $0 == "/" || $0 == "@" }.last?.lowercased() == name.lowercased()
    }
  }

  /// Items that are described together.
  struct Stage {
    var lists: [List: [Item]] = [:]
    /// Number of operations without an `id` of their own that only earlier stages describe.
    var numbered = 0

    subscript(list: List) -> [Item] { lists[list] ?? [] }
  }

  /// The stages, each with its items in the order in which they were first described.
  private(set) var stages: [Stage] = []
  /// All stages combined. An item that is described again replaces the earlier one in its place.
  private(set) var whole = Stage()
  /// A fixed version for the database, instead of one that grows with each change.
  private(set) var databaseVersion: Int?
  private(set) var databaseOffset = 0
  private(set) var dispatchOffset = 0
  /// The file as it was read, and what messages call it.
  let json: JSON
  let name: String
  package var namespace: String? { json["namespace"]?.string }
  /// Whether it is for a database of our nodes, whose keys can have more types than those of the reference.
  var isOfDefinition = false
  private let lines: SourceLines

  private static let members: Set<String> = [
    "namespace", "stages", "databaseVersion", "databaseOffset", "dispatchOffset",
  ]

  /// Reads a description. Error messages call it `name`.
  ///
  /// - Throws: ``DescriptionError``.
  package init(_ json: JSON, name: String, lines: SourceLines = SourceLines()) throws(DescriptionError) {
    (self.json, self.name, self.lines) = (json, name, lines)
    guard let object = json.object else { throw wrong("a schema must be a JSON object", at: []) }
    if let (member, line) = lines.repetition {
      throw DescriptionError(.invalid, "\(name):\(line): an object has the key \(member) twice")
    }
    let lists = Set(List.allCases.map(\.rawValue))
    try check(object, Self.members.union(lists), "", at: [])
    databaseVersion = try number("databaseVersion")
    databaseOffset = try number("databaseOffset") ?? 0
    dispatchOffset = try number("dispatchOffset") ?? 0
    guard let given = json["stages"] else {
      whole = try stage(json, "", at: [])
      stages = [whole]
      return
    }
    guard let list = given.array, !list.isEmpty, lists.isDisjoint(with: object.keys) else {
      throw wrong(
        "the field \"stages\" must be a non-empty list, and cannot be combined with types, "
          + "collections, indexes or operations at the top level of the schema",
        at: ["stages"])
    }
    var places: [List: [ExactText: Int]] = [:]
    var numbered = 0
    for (i, item) in list.enumerated() {
      let (subject, place) = ("stage \(i + 1)", ["stages", "\(i)"])
      guard let object = item.object else { throw wrong("\(subject) must be an object", at: place) }
      try check(object, lists, subject + ": ", at: place)
      var stage = try stage(item, subject + ": ", at: place)
      for (list, items) in stage.lists {
        let known = whole.lists[list]?.count ?? 0
        var described: Set<Int> = []
        for item in items {
          let name = ExactText(item.fullName)
          let place = places[list]?[name] ?? whole.lists[list]?.count ?? 0
          let isFirst = described.insert(place).inserted
          if place < whole.lists[list]?.count ?? 0 {
            if isFirst, place < known, list == .operations, whole[list][place].isNumbered { numbered -= 1 }
            whole.lists[list]?[place] = item
          } else {
            places[list, default: [:]][name] = place
            whole.lists[list, default: []].append(item)
          }
        }
        if list != .types { stage.lists[list] = described.sorted().map { whole[list][$0] } }
      }
      stage.numbered = numbered
      numbered += stage[.operations].count(where: \.isNumbered)
      stages.append(stage)
    }
  }

  /// - Parameter prefix: what messages begin with.
  private func stage(_ part: JSON, _ prefix: String, at place: SourceLines.Place) throws(DescriptionError) -> Stage {
    var stage = Stage()
    for list in List.allCases {
      guard let given = part[list.rawValue] else { continue }
      guard let items = given.array else {
        throw wrong("\(prefix)\(list.rawValue) must be a list", at: place + [list.rawValue])
      }
      for (i, item) in items.enumerated() {
        let place = place + [list.rawValue, "\(i)"]
        guard let object = item.object, let name = item["name"]?.string, !name.isEmpty else {
          throw wrong("\(prefix)\(list.rawValue)[\(i)] has no name", at: place)
        }
        try check(object, list.members, "\(prefix)\(name): ", at: place)
        for (i, field) in (item["fields"]?.array ?? []).enumerated() {
          try check(
            field.object ?? JSONObject(),
            ["name", "required", "array", "record", "inline", "type", "fill", "spelling"],
            "\(prefix)a field of \(name): ", at: place + ["fields", "\(i)"])
        }
        let namespace = item["namespace"]?.string ?? json["namespace"]?.string
        stage.lists[list, default: []].append(
          Item(list: list, name: name, namespace: namespace, json: item, place: place))
      }
    }
    return stage
  }

  private func check(
    _ object: JSONObject, _ known: Set<String>, _ prefix: String, at place: SourceLines.Place
  ) throws(DescriptionError) {
    guard let unknown = object.keys.first(where: { !known.contains($0) }) else { return }
    throw wrong(
      "\(prefix)unknown key \(unknown)", at: place + [unknown],
      hint: "the valid keys are: \(known.sorted().joined(separator: ", "))")
  }

  private func number(_ member: String) throws(DescriptionError) -> Int? {
    guard let value = json[member], !value.isNull else { return nil }
    guard let number = value.integer, (0...Int64(Int32.max)).contains(number) else {
      throw wrong("\(member) must be a number from 0 to \(Int32.max)", at: [member])
    }
    return Int(number)
  }

  /// The same as the extension of a registry, which has all of `base` before it. It may repeat what that has.
  package func extending(_ base: Description) throws(DescriptionError) -> Description {
    var copy = self
    if databaseVersion == base.databaseVersion { copy.databaseVersion = nil }
    for list in List.allCases {
      var items = list == .operations ? [] : base.whole[list]
      for index in items.indices { (items[index].isBuiltIn, items[index].place) = (true, []) }
      for item in whole[list] {
        if let twin = base.whole[list].first(where: { $0.fullName.isExactly(item.fullName) }) {
          guard twin.json.sortedByName != item.json.sortedByName else { continue }
          throw DescriptionError(
            .incompatible,
            "\(name(of: item.place)): \(item.subject): this name is built into "
              + "every registry, and its definition cannot change",
            hint: "choose another name; to store more about a model, add a "
              + "collection that has the model's name in its key")
        }
        items.append(item)
      }
      copy.whole.lists[list] = items
    }
    return copy
  }

  /// The same, in which the optional fields for which a type has no flags left are nullable.
  var widened: Description {
    var copy = self
    copy.isOfDefinition = true
    copy.whole.lists[.types] = whole[.types].map { item in
      guard var object = item.json.object, let fields = object["fields"]?.array else { return item }
      var (item, count) = (item, 0)
      object["fields"] = .array(
        fields.map { json in
          guard var field = json.object, let type = field["type"]?.string, TypeCheck.hasFlag(json) else { return json }
          count += 1
          guard count > TypeCheck.maximumFlagCount, TypeCheck.mayBeNullable(type), field["array"] != true else {
            return json
          }
          (field["type"], field["required"]) = (.string(type + "?"), JSON?.none)
          return .object(field)
        })
      item.json = .object(object)
      return item
    }
    return copy
  }

  // MARK: Messages

  /// The name of the file, with the line of a place if it is known.
  func name(of place: SourceLines.Place) -> String { name + (lines.line(of: place).map { ":\($0)" } ?? "") }

  func wrong(_ text: String, at place: SourceLines.Place, hint: String? = nil) -> DescriptionError {
    DescriptionError(.invalid, "\(name(of: place)): \(text)", hints: hint.map { [$0] } ?? [])
  }

  /// - Parameter place: within the item.
  func wrong(_ text: String, _ item: Item, at place: SourceLines.Place = [], hint: String? = nil) -> DescriptionError {
    wrong("\(item.subject): \(text)", at: item.place + place, hint: hint)
  }
}
