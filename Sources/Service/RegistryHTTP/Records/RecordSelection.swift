import CompactEncoding
import JSON
import Registry
import SchemaJSON

/// The records that the parameters of a list ask for, and the ways to find them.
///
/// The parameters are the members of a ``RecordQuery``. Unlike there, `eq` takes any field, and the index may be left out.
struct RecordSelection: Sendable {
  static let comparisons = ["eq", "gt", "gte", "lt", "lte"]
  static let parameters = ["index"] + comparisons + ["search", "limit", "after", "reverse", "at"] + ListKind.parameters

  /// The queries whose records include all that are wanted, the narrowest first. There is at least one.
  let queries: [RecordQuery]
  let kind: ListKind
  /// For ``ListKind/newest``: the block at which the last page ended.
  private(set) var lastBlock: UInt64?
  private let filters: [(path: [String], value: Value)]
  let search: TextSearch?

  init(_ given: Parameters, _ form: RecordForm) throws {
    let (collection, fields) = (form.collection, form.fields)
    kind = try ListKind(given)
    let equal = try Self.members("eq", given, form)
    filters = try equal.map { path, json in
      guard let field = fields.first(where: { $0.path.isExactly(path) }) else {
        throw FormError("eq: there is no field \(path); there are: \(fields.map(\.path).joined(separator: ", "))")
      }
      do throws(FormError) {
        let value = json.isNull ? Value.null : try form.types.stored(json, field.type).value
        return (path.split(separator: ".").map(String.init), value)
      } catch {
        throw error.inside(path)
      }
    }
    do { search = try TextSearch(given["search"] ?? "") } catch { throw Refusal.badRequest("\(error)") }

    let limit = Int64(min(try given.number("limit") ?? 0, UInt64(RecordQuery.maximumLimit)))
    var request = JSONObject([("limit", .integer(limit)), ("reverse", .bool(try given.flag("reverse")))])
    request["index"] = given["index"].map { .string($0) }
    let chosen = try RecordQuery(.object(request), of: collection).index
    var bounded: [String] = []
    for name in Self.comparisons.dropFirst() {
      let members = try Self.members(name, given, form)
      if !members.isEmpty { request[name] = .object(JSONObject(members)) }
      bounded += members.map(\.0)
    }
    request["after"] = try form.isEntries ? given["after"].map(EntryPaths.position) : given.object("after")
    if case .newest = kind, let after = request["after"] {
      guard let block = after["seq"]?.unsigned else { throw FormError("after: expected {\"seq\": …}, found \(after)") }
      lastBlock = block
      request["after"] = JSON?.none
    }

    var found: [(query: RecordQuery, rank: [Int])] = []
    var failure: FormError?
    var indexes: [RecordCollection.Index?] = chosen == nil ? [nil] + collection.indexes.map(Optional.some) : [chosen]
    if case .values(let field) = kind {
      let firsts = indexes.map { RecordQuery(collection, index: $0).key.first?.path ?? "" }
      indexes = zip(indexes, firsts).filter { $1.isExactly(field) }.map(\.0)
      guard !indexes.isEmpty else {
        throw FormError(
          "only.values takes the first field of the key or of an index: \(firsts.joined(separator: ", "))")
      }
    }
    for index in indexes {
      let key = RecordQuery(collection, index: index).key.map(\.path)
      guard chosen != nil || bounded.allSatisfy({ key.containsExactly($0) }) else { continue }
      let places = key.map { path in equal.firstIndex { $0.0.isExactly(path) } }.prefix { $0 != nil }.compactMap(\.self)
      // An index that no filter narrows is no better than one that was found before.
      guard found.isEmpty || !places.isEmpty else { continue }
      request["index"] = index.map { .string($0.fullName) }
      request["eq"] = places.isEmpty ? JSON?.none : .object(JSONObject(places.map { equal[$0] }))
      do throws(FormError) {
        let rank = [places.count == key.count ? 0 : 1, -places.count, places.first ?? 0, found.count]
        found.append((try RecordQuery(.object(request), of: collection), rank))
      } catch {
        failure = failure ?? error
      }
    }
    guard !found.isEmpty else {
      throw failure ?? FormError("a range needs a key or an index that has \(bounded.joined(separator: ", "))")
    }
    queries = found.sorted { $0.rank.lexicographicallyPrecedes($1.rank) }.map(\.query)
  }

  /// The fields that a comparison names, as JSON or one by one. A field by itself is one of `eq`.
  private static func members(_ comparison: String, _ given: Parameters, _ form: RecordForm) throws -> [(String, JSON)]
  {
    var members = RecordQuery.flat(try given.object(comparison))
    let fields = form.fields
    for (name, text) in given.all {
      let isBare = comparison == "eq" && !parameters.contains(name)
      guard
        let field = fields.first(where: {
          name.isExactly("\(comparison).\($0.path)") || isBare && name.isExactly($0.path)
        })
      else { continue }
      guard !members.contains(where: { $0.0.isExactly(field.path) }) else {
        throw FormError("\(comparison).\(field.path) is given twice")
      }
      members.append((field.path, form.json(text, as: field.type)))
    }
    return members
  }

  /// Whether all records of one of the ``queries`` are wanted.
  func isDecided(by query: RecordQuery) -> Bool {
    let first = query.key.prefix(filters.count).map(\.path)
    return search == nil && filters.allSatisfy { first.containsExactly($0.path.joined(separator: ".")) }
  }

  func wants(_ record: Value) -> Bool { passesFilters(record) && search?.matches(record) != false }

  func passesFilters(_ record: Value) -> Bool {
    filters.allSatisfy { path, wanted in
      let value = path.reduce(record) { $0[$1] }
      // An optional field does not store what counts as false.
      return value == wanted || !value.isTruthy && !wanted.isTruthy
    }
  }

  var hasFilters: Bool { !filters.isEmpty }
}
