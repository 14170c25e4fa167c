package import CompactEncoding
package import IndexEncoder
package import JSON
package import SchemaJSON

/// Selects a page of records, in the order of their keys or of an index.
package struct RecordQuery: Sendable {
  package let collection: RecordCollection
  package let index: RecordCollection.Index?
  /// A bound names the first fields of ``key``.
  package var bounds: Bounds<Value>
  package var limit: Int
  package var reverse: Bool

  package static let defaultLimit = 100
  /// Higher limits are reduced to it.
  package static let maximumLimit = 1_000

  package init(
    _ collection: RecordCollection, index: RecordCollection.Index? = nil, bounds: Bounds<Value> = Bounds(),
    limit: Int = defaultLimit, reverse: Bool = false
  ) {
    (self.collection, self.index, self.bounds, self.limit, self.reverse) = (collection, index, bounds, limit, reverse)
  }

  /// Reads `{index, eq, gt, gte, lt, lte, limit, reverse, after}`. The fields of `eq` belong to all other bounds, too.
  package init(_ json: JSON, of collection: RecordCollection) throws(FormError) {
    _ = try json.members(["index", "eq", "gt", "gte", "lt", "lte", "limit", "reverse", "after"])
    let index = try json.read("index") { (name) throws(FormError) in
      if let index = name.string.flatMap({ collection.index($0) }) { return index }
      let names = collection.indexes.map(\.name).joined(separator: ", ")
      throw FormError("\(collection.name) has no index \(name); it has \(names.isEmpty ? "none" : names)")
    }
    let limit = try json.read("limit") { (number) throws(FormError) in
      guard let limit = number.unsigned else { throw FormError("expected a number from 0 on, found \(number)") }
      return limit == 0 ? Self.defaultLimit : Int(min(limit, UInt64(Self.maximumLimit)))
    }
    self.init(collection, index: index, limit: limit ?? Self.defaultLimit, reverse: try json.flag("reverse"))
    let query = self
    func bound(_ name: String) throws(FormError) -> Value? {
      try json.read(name) { (item) throws(FormError) in try query.bound(item, within: json["eq"]) }
    }
    let equal = try bound("eq")
    bounds = try Bounds(gt: bound("gt"), gte: bound("gte"), lt: bound("lt"), lte: bound("lte"))
    guard bounds.gt == nil || bounds.gte == nil, bounds.lt == nil || bounds.lte == nil else {
      throw FormError("only one of gt and gte, and one of lt and lte, can be given")
    }
    (bounds.gte, bounds.lte) = (bounds.gte ?? equal, bounds.lte ?? equal)
    if let after = try bound("after") { continueAfter(after) }
  }

  /// The fields by which the records are sorted.
  package var key: [RecordCollection.Field] {
    guard let index else { return collection.key }
    return index.key
      + collection.key.filter { field in !index.isUnique && !index.key.contains { $0.path == field.path } }
  }

  /// Leaves out a record and all before it.
  package mutating func continueAfter(_ record: Value) { if reverse { bounds.lt = record } else { bounds.gt = record } }

  /// Leaves out all records that begin their ``key`` like this one, and all before them.
  package mutating func continueAfterAll(like record: Value) {
    var value = key[0].value(in: record)
    // A bound ends before its first missing field.
    if case .undefined = value { value = .null }
    continueAfter(Self.nested([(key[0].path.split(separator: "."), value)]))
  }

  /// The place of a record, for `after`.
  package func position(of record: Value) throws(DecodingError) -> JSON {
    var object = JSONObject()
    for field in key { object[field.path] = try collection.types.json(field.value(in: record), field.type) }
    return .object(object)
  }

  private func bound(_ json: JSON, within equal: JSON?) throws(FormError) -> Value {
    guard json.object != nil else { throw FormError("expected an object like {\"\(key[0].path)\": …}, found \(json)") }
    let paths = key.map(\.path)
    let members = try JSON.object(JSONObject(Self.flat(equal) + Self.flat(json))).members(paths)
    var values: [(path: [Substring], value: Value)] = []
    for field in key.prefix(members.count) {
      guard let member = members[field.path] else {
        throw FormError("\(field.path) is missing; a bound names the first of these: \(paths.joined(separator: ", "))")
      }
      do throws(FormError) {
        values.append(
          (
            field.path.split(separator: "."),
            member.isNull ? .null : try collection.types.stored(member, field.type).value
          ))
      } catch {
        throw error.inside(field.path)
      }
    }
    return Self.nested(values)
  }

  /// The members of an object, and those of objects in it under dotted names.
  package static func flat(_ json: JSON?, prefix: String = "") -> [(String, JSON)] {
    (json?.object ?? JSONObject()).flatMap { name, member in
      member.object == nil ? [(prefix + name, member)] : flat(member, prefix: prefix + name + ".")
    }
  }

  private static func nested(_ values: [(path: [Substring], value: Value)]) -> Value {
    if let first = values.first, first.path.isEmpty { return first.value }
    return .object(
      Dictionary(grouping: values) { ExactText(String($0.path[0])) }.map { name, group in
        (name.text, nested(group.map { (Array($0.path.dropFirst()), $0.value) }))
      })
  }
}
