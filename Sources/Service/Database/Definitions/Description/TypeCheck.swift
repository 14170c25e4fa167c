import ByteCoding
import Hyperschema
import JSON
import SchemaJSON

/// Checks the types of a database's description. The builder ignores what does not suit a type, and its messages have no
/// place.
struct TypeCheck {
  private let description: Description
  private let names: Set<ExactText>

  /// The member that decides the kind of a type, and the others that go with it.
  private static let kinds = [
    ["fields", "compact", "flagsPosition"], ["enum", "offset", "strings"], ["alias"], ["array", "type"],
    ["record", "key", "value"],
  ]
  /// The flag bits that exist only as fields.
  private static let bits = (1...7).map { "uint\($0)" }
  /// JavaScript members cannot write more flags.
  static let maximumFlagCount = 31
  private static let maximumFieldCount = 1_000

  static func mayBeNullable(_ type: String) -> Bool { TypeTable().has(type) && !["raw", "none"].contains(type) }

  static func hasFlag(_ field: JSON) -> Bool {
    field["type"]?.string?.hasSuffix("?") == false && (field["required"] != true || field["type"] == "bool")
  }

  init(_ description: Description) {
    self.description = description
    names = Set(exactly: description.whole[.types].map(\.fullName))
  }

  func schema() throws(DescriptionError) -> Schema {
    var builder = SchemaBuilder()
    for item in description.whole[.types] {
      try check(item)
      do { try builder.register(item.json, in: item.namespace) } catch { throw description.wrong("\(error)", item) }
    }
    let schema: Schema
    do { schema = try Schema(builder.build()) } catch {
      let words = "\(error)".split { $0 == " " || $0 == ":" }
      let named = description.whole[.types].first { words.contains($0.fullName[...]) }
      throw description.wrong("\(error)", at: named?.place ?? [])
    }
    for item in description.whole[.types] { try checkLayout(item, schema.types) }
    return schema
  }

  private func tooManyFlags(_ item: Description.Item) -> DescriptionError {
    description.wrong(
      "the type has more than \(Self.maximumFlagCount) optional fields", item,
      hint:
        "only the first \(Self.maximumFlagCount) optional fields can be lists or have a type that "
        + "is not built in; move such fields to the front, or make them required"
    )
  }

  private func checkLayout(_ item: Description.Item, _ types: TypeTable) throws(DescriptionError) {
    guard Self.flagCount(item.fullName, types) <= Self.maximumFlagCount else { throw tooManyFlags(item) }
    // Without a frame, nothing tells where an older value ends.
    let bare = if case .record(_, let value)? = types[item.fullName]?.kind { value } else { item.fullName }
    if let structure = types.structure(bare), structure.compact || bare != item.fullName,
      let field = structure.fields.first(where: \.isNullable)
    {
      throw description.wrong(
        "field \(field.name): a type name cannot end in \"?\" inside a "
          + "compact type, or inside the value type of a map", item)
    }
    var (rest, seen) = ([item.fullName], Set<String>())
    while let type = rest.popLast() {
      for field in types.structure(type)?.fields ?? [] where field.required == true && field.array != true {
        guard field.type != item.fullName else {
          throw description.wrong(
            "the field \(field.name) cannot be required, because the type would then contain itself endlessly", item)
        }
        if seen.insert(field.type).inserted { rest.append(field.type) }
      }
    }
  }

  private static func flagCount(_ type: String, _ types: TypeTable) -> Int {
    (types.structure(type)?.fields ?? []).reduce(0) { count, field in
      let own = bits.firstIndex(of: field.type).map { $0 + 1 } ?? (field.hasFlag ? 1 : 0)
      return count + own + (field.inline == true && field.array != true ? flagCount(field.type, types) : 0)
    }
  }

  /// JavaScript members put names into generated code, and escape none of these characters.
  private static func isWritable(_ name: String) -> Bool {
    !name.isEmpty && name != "__proto__"
      && !name.unicodeScalars.contains { $0.value < 32 || "\\\u{2028}\u{2029}".unicodeScalars.contains($0) }
  }

  private func check(_ item: Description.Item) throws(DescriptionError) {
    let given = (item.json.object?.keys ?? []).filter { !["name", "namespace"].contains($0) && item.has($0) }
    guard let kind = Self.kinds.first(where: { given.contains($0[0]) }) else {
      throw description.wrong(
        "a type definition must contain one of \"fields\", \"enum\", \"alias\", \"array\" or \"record\"", item)
    }
    if let other = given.first(where: { !kind.contains($0) }) {
      throw description.wrong(
        "\(other) cannot be combined with \(kind[0])", item, at: [other],
        hint: other == "key" ? "declare \"key\" in the collection, not in the type of its records" : nil)
    }
    switch kind[0] {
    case "fields": try checkFields(item)
    case "enum":
      let values = item.json["enum"]?.array ?? []
      let texts = values.compactMap { $0.string ?? $0["key"]?.string }.filter(Self.isWritable)
      guard !values.isEmpty, Set(exactly: texts).count == values.count else {
        throw description.wrong(
          "the field \"enum\" must list one or more strings, without duplicates, backslashes or control characters",
          item, at: ["enum"])
      }
      guard !item.has("offset") || item.json["offset"]?.unsigned != nil else {
        throw description.wrong("the field \"offset\" must be a whole number, 0 or greater", item, at: ["offset"])
      }
    case "record" where item.json["key"] != "string":
      throw description.wrong(
        "the key of a map must have the type string, like the keys of a JSON object", item, at: ["key"])
    default:
      for member in kind where member != "array" && member != "record" {
        try checkReference(item.json[member], member, item, at: [member])
      }
    }
  }

  private func checkFields(_ item: Description.Item) throws(DescriptionError) {
    let form = "a field looks like {\"name\": \"id\", \"type\": \"uint\", \"required\": true}"
    guard let fields = item.json["fields"]?.array else {
      throw description.wrong("the value of \"fields\" must be a list", item, at: ["fields"], hint: form)
    }
    // Its values would have no bytes, and a list of them no limit.
    guard !fields.isEmpty || !item.has("compact") else {
      throw description.wrong("a compact type must have at least one field", item)
    }
    guard fields.count <= Self.maximumFieldCount else {
      throw description.wrong("the type has \(fields.count) fields, but the limit is \(Self.maximumFieldCount)", item)
    }
    guard fields.count(where: Self.hasFlag) <= Self.maximumFlagCount else { throw tooManyFlags(item) }
    var known: Set<ExactText> = []
    for (index, field) in fields.enumerated() {
      let place = ["fields", "\(index)"]
      guard let name = field["name"]?.string, !name.isEmpty else {
        throw description.wrong("field \(index + 1) has no name", item, at: place, hint: form)
      }
      guard known.insert(ExactText(name)).inserted else {
        throw description.wrong("two fields are called \(name)", item, at: place)
      }
      // Keys use the dot for fields inside others.
      guard !name.contains("."), Self.isWritable(name) else {
        throw description.wrong(
          "field \(name): a name cannot have a dot, \\ or control characters, or be __proto__", item, at: place)
      }
      for flag in ["required", "array", "record", "inline"] {
        guard let value = field[flag], !value.isNull, value.bool == nil else { continue }
        throw description.wrong("field \(name): \(flag) must be true or false, not \(value)", item, at: place + [flag])
      }
      let type = field["type"]?.string ?? ""
      if field["array"] == true, type == "bool" || Self.bits.contains(type) {
        throw description.wrong(
          "field \(name): a list of \(type) is not supported", item, at: place,
          hint: "use a list of uint")
      }
      if let fill = field["fill"], !fill.isNull,
        field["array"] == true
          || !(fill == "id" && type == "string" || fill == "time" && ["date", "date?"].contains(type))
      {
        throw description.wrong(
          "field \(name): fill must be \"id\" for a string field, or \"time\" for a date field", item, at: place)
      }
      do throws(FormError) { _ = try field.read("spelling", ColumnSpelling.init(_:)) } catch {
        throw description.wrong("field \(name): \(error)", item, at: place)
      }
      for (member, types) in [
        ("number", ["int", "uint", "lexint", "float"]), ("date", ["date"]), ("firstYear", ["date"]),
      ]
      where field["spelling"]?[member]?.isNull == false {
        guard field["array"] == true || !(types + ["@"]).contains(where: { type.hasPrefix($0) }) else { continue }
        throw description.wrong(
          "field \(name): spelling.\(member) cannot be used with the type of this field", item, at: place)
      }
      if type.hasSuffix("?") {
        guard Self.mayBeNullable(String(type.dropLast())),
          !["required", "array", "inline"].contains(where: { field[$0] == true })
        else {
          throw description.wrong(
            "field \(name): the suffix \"?\" is allowed only on a built-in type, and "
              + "only if the field is neither a list nor required",
            item, at: place)
        }
      } else if !Self.bits.contains(type) {
        try checkReference(field["type"], "field \(name): type", item, at: place + ["type"])
      }
    }
  }

  /// Checks that a member, which messages call `subject`, names a type.
  func checkReference(
    _ value: JSON?, _ subject: String, _ item: Description.Item, at place: SourceLines.Place
  ) throws(DescriptionError) {
    guard let name = value?.string else {
      let flaw = value.map { "must be the name of a type, not \($0)" } ?? "is missing"
      throw description.wrong("\(subject) \(flaw)", item, at: place, hint: value == nil ? nil : hint(""))
    }
    guard !names.contains(name) else { return }
    guard TypeTable().has(name) else {
      throw description.wrong("\(subject) \(name) does not exist", item, at: place, hint: hint(name))
    }
    guard !["raw", "none"].contains(name) else {
      throw description.wrong(
        "\(subject) \(name) is not supported, because its encoding does not record where a value ends", item, at: place,
        hint: "use the type buffer for arbitrary bytes")
    }
  }

  private func hint(_ name: String) -> String {
    let own = description.whole[.types]
    if let type = own.first(where: { $0.isMeant(by: name) }) { return "did you mean \(type.fullName)?" }
    if name.contains("[") || ["array", "list"].contains(name) {
      return "for a list, name the type of its items and add \"array\": true"
    }
    let usual = ["string", "uint", "int", "float64", "bool", "date", "buffer", "fixed32", "json"]
    return
      "the types are: "
      + "\((usual + own.prefix(10).map(\.fullName)).joined(separator: ", ")), and more in registry-admin(1)"
  }
}
