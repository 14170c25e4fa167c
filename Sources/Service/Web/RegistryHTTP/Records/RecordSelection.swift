import CompactEncoding
import JSON
import Registry
import SchemaJSON

/// The ``Query`` that the parameters of a list spell.
struct RecordSelection: Sendable {
  static let comparisons = ["eq", "gt", "gte", "lt", "lte"]
  static let parameters =
    ["index"] + comparisons + ["search", "limit", "after", "reverse", "at"] + ListKind.parameters + [
      "only.where", "by.field",
    ]

  /// The possible plans, the best first. There is at least one.
  let plans: [QueryPlan]
  let kind: ListKind
  /// Whether `after` and `next` are the name of an entry. A name is no cursor in the orders that query options can select.
  let pagesByName: Bool
  /// For ``ListKind/newest``: the block at which the last page ended.
  private(set) var lastBlock: UInt64?

  var query: Query { plans[0].query }

  init(_ given: Parameters, _ form: RecordForm) throws {
    kind = try ListKind(given)
    let listsRecords = if case .records = kind { true } else { false }
    pagesByName =
      form.isEntries && listsRecords && given.all.allSatisfy { EntryPaths.basicParameters.contains($0.name) }
    // The plan must be that of the same request without `only.plan`.
    let isBasic = given.all.allSatisfy { EntryPaths.basicParameters.contains($0.name) || $0.name == "only.plan" }
    let collection = form.isEntries && isBasic ? form.collection : form.extendedCollection ?? form.collection
    let limit = Int64(min(try given.number("limit") ?? 0, UInt64(Query.maximumLimit)))
    var request = JSONObject([("limit", .integer(limit)), ("reverse", .bool(try given.flag("reverse")))])
    for (member, parameter) in [
      ("index", "index"), ("search", "search"), ("where", "only.where"), ("sort", "by.field"),
    ] {
      request[member] = given[parameter].map { .string($0) }
    }
    if case .count = kind { request["sort"] = JSON?.none }
    for name in Self.comparisons {
      let members = try Self.members(name, given, collection)
      if !members.isEmpty { request[name] = .object(JSONObject(members)) }
    }
    let isName = pagesByName || form.isEntries && given["after"]?.hasPrefix("{") == false
    request["after"] = try isName ? given["after"].map(EntryPaths.position) : given.object("after")
    if case .newest = kind, let after = request["after"] {
      guard let block = after["seq"]?.unsigned else { throw FormError("after: expected {\"seq\": …}, found \(after)") }
      lastBlock = block
      request["after"] = JSON?.none
    }
    let all = try Query(.object(request), of: collection).plans
    guard case .values(let field) = kind else {
      plans = all
      return
    }
    plans = all.filter { $0.range.key[0].path.isExactly(field) }
    guard plans.isEmpty else { return }
    let firsts = ([collection.key] + collection.indexes.map(\.key)).map(\.[0].path)
    throw FormError(
      "the parameter \"only.values\" must name a field with which the collection's key or "
        + "an index begins; choose from: \(firsts.joined(separator: ", "))")
  }

  /// The fields that a comparison names, as JSON or one by one. A field by itself is one of `eq`.
  private static func members(
    _ comparison: String, _ given: Parameters, _ collection: RecordCollection
  ) throws -> [(String, JSON)] {
    var members = Query.flat(try given.object(comparison))
    for (name, text) in given.all {
      let isBare = comparison == "eq" && !parameters.contains(name)
      guard
        let field = collection.fields.first(where: {
          name.isExactly("\(comparison).\($0.path)") || isBare && name.isExactly($0.path)
        })
      else { continue }
      guard !members.contains(where: { $0.0.isExactly(field.path) }) else {
        throw FormError("\(comparison).\(field.path) is given twice")
      }
      members.append((field.path, collection.json(text, for: field)))
    }
    return members
  }
}
