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
      case .operations: ["name", "namespace", "requestType", "id", "program"]
      }
    }
  }

  /// A type, collection, index or operation.
  struct Item {
    var name: String
    var namespace: String?
    var json: JSON
    var fullName: String { namespace.map { "@\($0)/\(name)" } ?? name }
    /// Whether an operation has no `id` of its own and gets the next number.
    var isNumbered: Bool { json["id"] == nil }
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
  let databaseVersion: Int?
  let databaseOffset: Int
  let dispatchOffset: Int
  /// The file as it was read, and what messages call it.
  let json: JSON
  let name: String

  private static let members: Set<String> = [
    "namespace", "stages", "databaseVersion", "databaseOffset", "dispatchOffset",
  ]

  /// Reads a description. Error messages call it `name`.
  ///
  /// - Throws: ``DescriptionError``.
  package init(_ json: JSON, name: String) throws(DescriptionError) {
    (self.json, self.name) = (json, name)
    guard let object = json.object else {
      throw DescriptionError(.invalid, "\(name): a description must be a JSON object")
    }
    let lists = Set(List.allCases.map(\.rawValue))
    try Self.check(object, Self.members.union(lists), name)
    databaseVersion = try Self.number(json, "databaseVersion", name)
    databaseOffset = try Self.number(json, "databaseOffset", name) ?? 0
    dispatchOffset = try Self.number(json, "dispatchOffset", name) ?? 0
    let namespace = json["namespace"]?.string
    guard let given = json["stages"] else {
      whole = try Self.stage(json, namespace, name)
      stages = [whole]
      return
    }
    guard let list = given.array, !list.isEmpty, lists.isDisjoint(with: object.keys) else {
      throw DescriptionError(.invalid, "\(name): stages must be a list that contains everything else")
    }
    var places: [List: [ExactText: Int]] = [:]
    var numbered = 0
    for (i, item) in list.enumerated() {
      let place = "\(name): stage \(i + 1)"
      guard let object = item.object else { throw DescriptionError(.invalid, "\(place) is not an object") }
      try Self.check(object, lists, place)
      var stage = try Self.stage(item, namespace, place)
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

  private static func stage(_ json: JSON, _ namespace: String?, _ place: String) throws(DescriptionError) -> Stage {
    var stage = Stage()
    for list in List.allCases {
      guard let given = json[list.rawValue] else { continue }
      guard let items = given.array else {
        throw DescriptionError(.invalid, "\(place): \(list.rawValue) is not a list")
      }
      for (i, item) in items.enumerated() {
        guard let object = item.object, let name = item["name"]?.string, !name.isEmpty else {
          throw DescriptionError(.invalid, "\(place): \(list.rawValue)[\(i)] has no name")
        }
        try check(object, list.members, "\(place): \(name)")
        if list == .types {
          for field in item["fields"]?.array ?? [] {
            try check(
              field.object ?? JSONObject(), ["name", "required", "array", "record", "inline", "type"],
              "\(place): a field of \(name)")
          }
        }
        stage.lists[list, default: []].append(
          Item(name: name, namespace: item["namespace"]?.string ?? namespace, json: item))
      }
    }
    return stage
  }

  private static func check(_ object: JSONObject, _ known: Set<String>, _ place: String) throws(DescriptionError) {
    guard let unknown = object.keys.first(where: { !known.contains($0) }) else { return }
    throw DescriptionError(
      .invalid, "\(place): no member is called \(unknown)", hint: "there are: \(known.sorted().joined(separator: ", "))"
    )
  }

  private static func number(_ json: JSON, _ member: String, _ name: String) throws(DescriptionError) -> Int? {
    guard let value = json[member], !value.isNull else { return nil }
    guard let number = value.integer, (0...Int64(Int32.max)).contains(number) else {
      throw DescriptionError(.invalid, "\(name): \(member) is not a number from 0 to \(Int32.max)")
    }
    return Int(number)
  }
}
