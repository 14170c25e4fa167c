import ByteCoding
package import JSON

extension Description {
  /// This description after all of another one, in whose namespace its items then are.
  package func added(to present: JSON) throws(DescriptionError) -> Description {
    let base = try Description(present, name: "the present schema")
    let (old, new) = ("@\(namespace ?? "")/", "@\(base.namespace ?? "")/")
    func moved(_ json: JSON) -> JSON {
      guard var object = json.object else { return json }
      for member in ["type", "alias", "key", "value", "schema", "collection", "requestType", "replyType"] {
        guard let name = object[member]?.string, name.hasPrefix(old) else { continue }
        object[member] = .string(new + name.dropFirst(old.count))
      }
      if object["namespace"]?.string == namespace { object["namespace"] = JSON?.none }
      if let fields = object["fields"]?.array { object["fields"] = .array(fields.map(moved)) }
      return .object(object)
    }
    var result = present.object ?? JSONObject()
    result["stages"] = JSON?.none
    for list in List.allCases {
      var items = base.whole[list].map(\.json)
      for item in whole[list] {
        guard let twin = base.whole[list].first(where: { $0.name.isExactly(item.name) }) else {
          items.append(moved(item.json))
          continue
        }
        guard twin.json != moved(item.json) else { continue }
        throw DescriptionError(
          .incompatible, "\(name): \(item.subject) already exists in the database, with a different definition",
          hint: "choose another name; for a table, use --name")
      }
      if !items.isEmpty { result[list.rawValue] = .array(items) }
    }
    return try Description(.object(result), name: name)
  }

  /// This description in one stage, without the items of these full names.
  func without(_ names: [List: Set<String>]) -> JSON {
    var result = json.object ?? JSONObject()
    result["stages"] = JSON?.none
    for list in List.allCases where !whole[list].isEmpty {
      result[list.rawValue] = .array(whole[list].filter { names[list]?.contains($0.fullName) != true }.map(\.json))
    }
    return .object(result)
  }

  /// A description, or a stage of one, whose fields have just these spellings: a list of `{type, field, spelling}`.
  ///
  /// A definition keeps the two apart, as all stored definitions do: the text of a definition is hashed, and so must
  /// not change its form.
  static func setting(_ spellings: [JSON], in json: JSON, namespace: String) -> JSON {
    func changing(_ list: String, of json: JSON, _ change: (JSON) -> JSON) -> JSON {
      guard var object = json.object, let items = object[list]?.array else { return json }
      object[list] = .array(items.map(change))
      return .object(object)
    }
    let staged = changing("stages", of: json) { setting(spellings, in: $0, namespace: namespace) }
    return changing("types", of: staged) { type in
      let name = "@\(type["namespace"]?.string ?? namespace)/\(type["name"]?.string ?? "")"
      let own = ColumnSpelling.members(in: spellings, of: name)
      return changing("fields", of: type) { field in
        guard var object = field.object else { return field }
        object["spelling"] = own[field["name"]?.string ?? ""]
        return .object(object)
      }
    }
  }
}

extension ColumnSpelling {
  /// The spellings of one type among those of a definition, by the names of their fields.
  static func members(in spellings: [JSON], of type: String) -> [ExactText: JSON] {
    spellings.reduce(into: [:]) { found, item in
      guard item["type"]?.string == type, let field = item["field"]?.string else { return }
      found[ExactText(field)] = item["spelling"]
    }
  }
}
