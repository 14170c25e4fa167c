package import CompactEncoding
package import IndexEncoder
package import JSON
package import SchemaJSON

/// A query on one collection, shared by calls, HTTP, `hdb-view` and Swift programs. ``plans`` finds the ways to run it
/// (docs/reference/queries.md).
package struct Query: Sendable {
  package let collection: RecordCollection
  package var conditions: [Criterion] = []
  package var search: TextSearch?
  /// The fields to sort by. Without any, records come in the order of the key or index that is read.
  package var sort: [RecordCollection.Field] = []
  package var reverse = false
  package var limit = defaultLimit
  /// The cursor: the ordering fields of the last record of the previous page.
  package var after: FieldValues?
  /// The only index to read.
  package var index: RecordCollection.Index?
  /// Bounds that compare several fields as a tuple, in the order of a key.
  package var bounds = Bounds<FieldValues>()

  package static let defaultLimit = 100
  /// The most records in one page. Higher limits are reduced to it.
  package static let maximumLimit = 1_000
  /// Limits the cost of a query, since each condition is checked for each record.
  private static let maximumConditionCount = 100
  package static let members = [
    "index", "eq", "gt", "gte", "lt", "lte", "limit", "reverse", "after", "where", "search", "sort", "at",
  ]
  /// The fields of a `list-C` request that asks for changes.
  package static let feedMembers = ["since", "prefix"]

  package init(_ collection: RecordCollection) { self.collection = collection }

  /// Reads the request of `list-C`. Its member `at` is left to the node, which chooses the state.
  package init(_ json: JSON, of collection: RecordCollection) throws(FormError) {
    _ = try json.members(Self.members)
    self.init(collection)
    index = try json.read("index") { (name) throws(FormError) in
      if let index = name.string.flatMap({ collection.index($0) }) { return index }
      let names = collection.indexes.map(\.name).joined(separator: ", ")
      throw FormError(
        "the collection \(collection.name) has no index \(name); its indexes are: \(names.isEmpty ? "none" : names)")
    }
    limit =
      try json.read("limit") { (number) throws(FormError) in
        guard let limit = number.unsigned else {
          throw FormError("expected a whole number, 0 or greater, found \(number)")
        }
        return limit == 0 ? Self.defaultLimit : Int(min(limit, UInt64(Self.maximumLimit)))
      } ?? limit
    reverse = try json.flag("reverse")
    for (lax, strict) in [("gte", "gt"), ("lte", "lt")]
    where json[lax]?.isNull == false && json[strict]?.isNull == false {
      throw FormError("gt cannot be combined with gte, and lt cannot be combined with lte")
    }
    for comparison in Criterion.Comparison.allCases {
      guard let values = try json.read(comparison.rawValue, collection.values) else { continue }
      for (path, limit) in Self.flat(json[comparison.rawValue]) {
        try (try? collection.field(path))?.requireExactBound(limit)
      }
      bound(comparison, values)
    }
    conditions += try json.read("where", collection.conditions) ?? []
    guard conditions.count <= max(Self.maximumConditionCount, collection.fields.count) else {
      throw FormError("a query can have at most \(Self.maximumConditionCount) conditions")
    }
    after = try json.read("after", collection.values)
    sort =
      try json.read("sort") { (given) throws(FormError) in
        try (given.array ?? [given]).map { (name) throws(FormError) in try collection.field(name.string ?? name.text())
        }
      } ?? []
    if let words = json["search"], !words.isNull {
      do { search = try TextSearch(words.string ?? words.text()) } catch { throw FormError("\(error)") }
    }
    try requirePlan()
  }

  /// A request of `list-C` is a query, or has one as its only member `count` or `explain`.
  package static func unwrapping(_ request: JSON) -> (kind: String?, query: JSON) {
    let kind = ["count", "explain"].first { request[$0] != nil && request.object?.count == 1 }
    return (kind, kind.flatMap { request[$0] } ?? request)
  }

  /// Adds the conditions or the tuple bound of a request's `eq`, `gt`, `gte`, `lt` or `lte`.
  package mutating func bound(_ comparison: Criterion.Comparison, _ values: FieldValues) {
    guard comparison.isRange, values.count != 1 else {
      for (field, value) in values {
        conditions.append(Criterion(field, comparison, value))
        conditions[conditions.count - 1].isBound = comparison.isRange
      }
      return
    }
    bounds[comparison] = values
  }

  /// Refuses a tuple bound or a cursor that fits neither the key nor an index.
  package func requirePlan() throws(FormError) {
    guard plans.isEmpty else { return }
    var first = self
    first.after = nil
    let keys = (index.map { [$0] } ?? [nil] + collection.indexes.map(Optional.some)).map {
      RecordRange(collection, index: $0).key.map(\.path).joined(separator: ", ")
    }
    guard first.plans.isEmpty else {
      throw FormError("the field \"after\" must be the value of \"next\" from the previous page of the same query")
    }
    throw FormError(
      "a range over several fields must use the first fields of one of these keys: "
        + "\(keys.joined(separator: "; or ")); use \"where\" to compare other fields"
    )
  }

  /// The text fields that it compares with a number or a date. The answer is by bytes, which is seldom what was meant.
  package var textsComparedWithNumbers: [String] {
    var limits: FieldValues = conditions.filter(\.comparison.isRange).map { ($0.field, $0.value) }
    for bound in [bounds.gt, bounds.gte, bounds.lt, bounds.lte] { limits += bound ?? [] }
    var paths: [String] = []
    for (field, value) in limits where [.string, .utf8, .ascii].contains(field.primitive) {
      guard let text = value.string, text.contains(where: \.isNumber), !paths.contains(field.path) else { continue }
      let isNumeric = text.allSatisfy { $0.isNumber || $0.isCurrencySymbol || "+-.,/:% ".contains($0) }
      if isNumeric || Double(text) != nil || (try? DateText.parse(text)) != nil { paths.append(field.path) }
    }
    return paths
  }

  /// The text has no double quotes, because HTTP sends it as a quoted string in the header `Warning`.
  package static func warning(ofText path: String) -> String {
    "the field \(path) is text, so its values are compared character by "
      + "character, not as numbers or dates: the text 9 sorts after the text 10"
  }

  package var warnings: [String] { textsComparedWithNumbers.map(Self.warning) }

  package func wants(_ record: Value) -> Bool { passesConditions(record) && search?.matches(record) != false }

  package func passesConditions(_ record: Value) -> Bool { conditions.allSatisfy { $0.holds(for: record) } }

  /// The members of an object, and those of objects in it under dotted names.
  package static func flat(_ json: JSON?, prefix: String = "") -> [(String, JSON)] {
    (json?.object ?? JSONObject()).flatMap { name, member in
      member.object == nil ? [(prefix + name, member)] : flat(member, prefix: prefix + name + ".")
    }
  }
}

extension RecordCollection {
  fileprivate func values(_ json: JSON) throws(FormError) -> FieldValues {
    guard json.object != nil else { throw FormError("expected an object like {\"\(key[0].path)\": …}, found \(json)") }
    // The value of `json` may be an object itself.
    let members = (json.object ?? JSONObject()).flatMap { name, member in
      member.object == nil || fields.contains { $0.path.isExactly(name) }
        ? [(name, member)] : Query.flat(member, prefix: name + ".")
    }
    return try members.map { (path, member) throws(FormError) in
      let field = try field(path)
      return (field, try value(member, of: field))
    }
  }
}

extension Bounds {
  subscript(comparison: Criterion.Comparison) -> Bound? {
    get { [.gt: gt, .gte: gte, .lt: lt, .lte: lte][comparison] ?? .none }
    set {
      switch comparison {
      case .gt: gt = newValue
      case .gte: gte = newValue
      case .lt: lt = newValue
      case .lte: lte = newValue
      case .eq, .ne: break
      }
    }
  }
}
