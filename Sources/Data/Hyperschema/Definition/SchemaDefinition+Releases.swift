import ByteCoding
package import JSON

// A file does not name the release of hyperschema that wrote it. Its members tell a little.
extension SchemaDefinition {
  /// Reads a file as release 1.22 does, which ignores `constant` and `framed`. For files that programs of different
  /// ages must all read alike.
  package init(ignoringNewerMembers json: JSON) throws(SchemaError) {
    guard var file = json.object, let types = json["schema"]?.array else {
      try self.init(json)
      return
    }
    func without(_ name: String, _ json: JSON) -> JSON {
      guard var object = json.object, json[name] != .none else { return json }
      object[name] = .none
      return .object(object)
    }
    file["schema"] = .array(
      types.map { type in
        guard var object = type.object, let fields = type["fields"]?.array else { return without("framed", type) }
        object["fields"] = .array(fields.map { without("constant", $0) })
        return without("framed", .object(object))
      })
    try self.init(.object(file))
  }

  /// The minor version of the oldest release that has all that the file uses; nil when 1.22 has it.
  package var oldestRelease: Int? {
    if types.contains(where: \.hasConstant) { return 26 }
    if types.contains(where: { $0.isFramed != nil }) { return 25 }
    let table = TypeTable(types)
    return types.flatMap(\.parts).contains { shortFixedSize(ofType: $0) != nil && table[$0] == nil } ? 24 : nil
  }

  /// The names of the lists of `bool`: the fields whose bytes changed in release 1.23, and the others, which are types
  /// of their own or have an alias for their items.
  package var boolLists: (fields: [String], others: [String]) {
    let table = TypeTable(types)
    var lists: (fields: [String], others: [String]) = ([], [])
    guard table["bool"] == nil else { return lists }
    for type in types {
      if case .array(let item) = type.kind, table.target(of: item) == "bool" { lists.others.append(type.fullName) }
      for field in type.fields where field.array == true && table.target(of: field.type) == "bool" {
        let name = "\(type.fullName)/\(field.name)"
        if field.type == "bool" { lists.fields.append(name) } else { lists.others.append(name) }
      }
    }
    return lists
  }

  /// The members of a file that reading ignores, each name once, with the first place that has it.
  package static func unknownMembers(of json: JSON) -> [(name: String, place: String)] {
    var found: [(name: String, place: String)] = []
    var seen: Set<ExactText> = []
    func check(_ json: JSON, _ known: [String], _ place: String) {
      for name in json.object?.keys ?? [] where !known.contains(name) && seen.insert(ExactText(name)).inserted {
        found.append((name, place))
      }
    }
    check(json, ["version", "schema", "namespaces"], "the file")
    for item in json["schema"]?.array ?? [] {
      guard let type = try? TypeDefinition(item) else { continue }
      check(item, ["name", "namespace", "version"] + type.members, type.fullName)
      for key in item["enum"]?.array ?? [] { check(key, ["key", "version"], type.fullName) }
      for version in item["versions"]?.array ?? [] { check(version, ["type", "map", "version"], type.fullName) }
      for (given, field) in zip(item["fields"]?.array ?? [], type.fields) {
        let known = ["name", "required", "array", "record", "inline", "constant", "type", "version"]
        check(given, known, "\(type.fullName)/\(field.name)")
      }
    }
    return found
  }
}

extension TypeDefinition {
  /// Whether it has a member that changes its bytes, and that release 1.22 lacks.
  package var hasNewerLayout: Bool { hasConstant || isFramed == true }

  /// The names of the types that its values consist of.
  var parts: [String] {
    switch kind {
    case .alias(let name, _), .array(let name): [name]
    case .record(let key, let value): [key, value]
    case .versioned(let versions): versions.map(\.type)
    case .structure(let structure): structure.fields.map(\.type)
    case .enumeration, .external: []
    }
  }

  fileprivate var fields: [FieldDefinition] {
    if case .structure(let structure) = kind { structure.fields } else { [] }
  }

  fileprivate var hasConstant: Bool { fields.contains { $0.constant != .none } }

  /// The members that a file has for this kind of type.
  fileprivate var members: [String] {
    switch kind {
    case .alias: ["alias"]
    case .enumeration: ["enum", "offset", "strings"]
    case .array: ["array", "type"]
    case .record: ["record", "key", "value"]
    case .external: ["external"]
    case .versioned: ["versions", "framed"]
    case .structure: ["compact", "flagsPosition", "fields"]
    }
  }
}
