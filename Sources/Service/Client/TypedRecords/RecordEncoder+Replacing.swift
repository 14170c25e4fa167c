import Hyperschema
import JSON

extension RecordEncoder {
  /// What is stored, with the differences between the value that was read from it and this one. So all stays that their type
  /// lacks, or would spell in another way.
  ///
  /// - Throws: where it cannot tell to which item of a list such values belong.
  func replacing(_ old: RecordEncoder, in stored: JSON) throws(RecordError) -> JSON {
    guard json != old.json else { return stored }
    switch (old.content, content) {
    case (.members(let before), .members(let after)):
      guard var object = stored.object else { return json }
      for name in before.keys where after[name] == nil { object[name] = .none }
      for (name, new) in after.sorted(by: { $0.key < $1.key }) {
        guard let old = before[name] else {
          object[name] = .some(new.json)
          continue
        }
        object[name] = .some(try new.replacing(old, in: object[name] ?? .null))
      }
      return .object(object)
    case (.items(let before), .items(let after)):
      guard let items = stored.array, items.count == before.count else { return json }
      return try replacing(before, by: after, in: items)
    case (.value(.array(let before)), .value(.array)):
      // A set has forgotten the places of its items.
      if stored.array?.contains(where: { item in before.allSatisfy(item.hasMore) }) == true { throw loss }
      return json
    default: return json
    }
  }

  /// Whether the value's type lacks a field of the schema, at any depth.
  var lacksFields: Bool {
    switch content {
    case .value(.array(let items)):
      // A set has forgotten the members of its items.
      if case .structure = shape.item { return !items.isEmpty } else { return false }
    case .value: return false
    case .items(let items): return items.contains(where: \.lacksFields)
    case .members(let members):
      if case .structure(let fields, _) = shape,
        fields.contains(where: { members[$0.name] == nil && !omitted.contains($0.name) })
      {
        return true
      }
      return members.values.contains(where: \.lacksFields)
    }
  }

  /// The same as ``replacing(_:in:)`` for a type that cannot read what is stored.
  func keeping(_ stored: JSON) throws(RecordError) -> JSON {
    guard lacksFields else { return json }
    guard case .members(let members) = content, var object = json.object else {
      if stored.hasMore(than: json) { throw loss }
      return json
    }
    for (name, value) in stored.object ?? JSONObject() {
      if let member = members[name] {
        object[name] = .some(try member.keeping(value))
      } else if case .structure = shape, !omitted.contains(name) {
        object[name] = .some(value)
      }
    }
    return .object(object)
  }

  /// An item is found by all its fields, or else by the first one.
  private func replacing(
    _ before: [RecordEncoder], by after: [RecordEncoder], in items: [JSON]
  ) throws(RecordError) -> JSON {
    var places = Dictionary(grouping: before.indices.reversed()) { before[$0].json }
    var found = after.map { places[$0.json]?.popLast() }
    var rest = Set(places.values.joined())
    if case .structure(let fields, _) = shape.item, let name = fields.first?.name {
      let olds = Dictionary(grouping: rest) { before[$0].json[name] }
      let news = Dictionary(grouping: after.indices.filter { found[$0] == nil }) { after[$0].json[name] }
      for case (let key?, let indices) in news where indices.count == 1 && olds[key]?.count == 1 {
        found[indices[0]] = olds[key].flatMap { rest.remove($0[0]) }
      }
    }
    if found.contains(nil), rest.contains(where: { items[$0].hasMore(than: before[$0].json) }) { throw loss }
    var result: [JSON] = []
    for (new, place) in zip(after, found) {
      if let place {
        result.append(try new.replacing(before[place], in: items[place]))
      } else {
        result.append(new.json)
      }
    }
    return .array(result)
  }

  private var loss: RecordError {
    RecordError(
      "the update would lose data: items of the stored list have fields that your Swift type "
        + "lacks, and those items cannot be matched to the items of the updated list",
      at: codingPath)
  }
}

extension JSON {
  /// Whether it has values of which a type has read nothing.
  fileprivate func hasMore(than read: JSON) -> Bool {
    if let items = array { return zip(items, read.array ?? []).contains { $0.hasMore(than: $1) } }
    return object?.contains { name, value in read[name].map(value.hasMore) ?? ![nil, 0, false, ""].contains(value) }
      == true
  }
}
