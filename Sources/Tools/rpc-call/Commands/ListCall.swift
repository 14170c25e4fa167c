import ArgumentParser
import CompactEncoding
import JSON
import RegistryCalls
import SchemaJSON
import Tables
import ToolKit

/// The options that make `list-C` print all records of a query, instead of one page.
struct ListCallOptions: ParsableArguments {
  @OptionGroup var query: QueryOptions
  @OptionGroup var list: ListOptions

  @Option(help: ArgumentHelp("Print only records that contain all these words, ignoring case.", valueName: "words"))
  var search: String?

  @Option(help: ArgumentHelp("Print at most this many records.", valueName: "n"))
  var limit: UInt?

  @Flag(help: "Reverse the order.")
  var reverse = false

  @Flag(help: "Print only the number of records.")
  var count = false

  @Flag(help: "Print all records, one per line.")
  var all = false

  var isGiven: Bool {
    !query.conditions.isEmpty || query.explains || !list.sort.isEmpty || list.csv || search != nil || limit != nil
      || reverse
      || count || all
  }
}

/// Asks for one page after the other.
struct ListCall {
  let lookup: MethodLookup
  let asked: ListCallOptions
  let options: OutputOptions

  private var coding: any MethodCoding { (lookup.coding as? EntryQueryCoding)?.sent ?? lookup.coding }

  /// - Parameter argument: a request, to which the options add.
  func run(_ argument: String?) throws -> ExitStatus {
    guard let collection = (coding as? DatabaseCoding)?.listed else {
      if try lookup.adoptEntryQuery() || lookup.reconsider(fitsNothing: true) { return try run(argument) }
      throw ToolError(
        .usage, "--where and the other query options work only with a method whose name has the form list-COLLECTION",
        hint: "in a registry, use the method list-entries; JavaScript nodes do not take these options")
    }
    var (request, query): (JSONObject, Query)
    do {
      request = try self.request(argument, collection)
      query = try Query(.object(request), of: collection)
    } catch {
      if try lookup.reconsider(fitsNothing: false) { return try run(argument) }
      throw ToolError(.usage, "\(lookup.settings.method): \(error)")
    }
    query.warnings.forEach(Messages.warning)
    let (runner, output) = (try lookup.runner(), Output.standard())
    let inRequest = Int(request["limit"]?.integer ?? 0)
    let limit: Int = asked.limit.map(Int.init(clamping:)) ?? (inRequest > 0 ? inRequest : Int.max)
    if asked.query.explains {
      try output.line(ask(["explain": .object(request)], runner))
    } else if asked.count {
      var sum: Int64 = 0
      try pages(request, runner, as: { ["count": .object($0)] }) { page in
        sum += page["count"]?.integer ?? 0
        return sum < limit
      }
      sum = min(sum, Int64(limit))
      try options.json ? output.line(["count": .integer(sum)]) : output.line("\(sum)")
    } else {
      let table =
        try asked.list.csv
        ? TableWriter(
          RequestField.all(of: collection.type, collection.types) ?? [], of: collection, isExact: asked.list.isExact)
        : nil
      func write(_ record: JSON) throws { try table?.write(record) ?? output.line(record) }
      if limit > Query.maximumLimit, query.plans.first?.sortsInMemory == true, query.after == nil {
        // The node would read all records again for each page.
        (request["sort"], query.limit) = (JSON?.none, limit)
        var top = TopRecords(query)
        try records(request, .max, runner) { top.add(try collection.types.value($0, collection.type, isStrict: false)) }
        for record in top.finish().records {
          try write(collection.types.json(record, collection.type, keyText: options.text))
        }
      } else {
        try records(request, limit, runner, write)
      }
    }
    try output.flush()
    return .success
  }

  private func request(_ argument: String?, _ collection: RecordCollection) throws -> JSONObject {
    let given = try JSON(parsingExactly: Array((argument ?? "{}").utf8))
    var request = try (lookup.coding is EntryQueryCoding ? EntryQuery.request(given) : given).members(Query.members)
    let conditions = (request["where"].map { $0.array ?? [$0] } ?? []) + asked.query.conditions.map { .string($0) }
    if !conditions.isEmpty { request["where"] = .array(conditions) }
    if !asked.list.sort.isEmpty {
      request["sort"] = .array(try asked.list.fields(of: collection).map { .string($0.path) })
    }
    if let words = asked.search { request["search"] = .string(words) }
    if asked.reverse { request["reverse"] = true }
    return request
  }

  private func records(_ request: JSONObject, _ limit: Int, _ runner: CallRunner, _ take: (JSON) throws -> Void) throws
  {
    var (request, rest) = (request, limit)
    request["limit"] = .integer(Int64(min(max(limit, 1), Query.maximumLimit)))
    try pages(request, runner, as: { .object($0) }) { page in
      for record in (page["records"]?.array ?? []).prefix(rest) {
        try take(record)
        rest -= 1
      }
      return rest > 0
    }
  }

  /// - Parameter take: returns whether more are wanted.
  private func pages(
    _ first: JSONObject, _ runner: CallRunner, as form: (JSONObject) -> JSON, _ take: (JSON) throws -> Bool
  ) throws {
    var request = first
    while case let page = try ask(form(request), runner), try take(page), let next = page["next"] {
      request["after"] = next
    }
  }

  private func ask(_ request: JSON, _ runner: CallRunner) throws -> JSON {
    let call = try runner.call(lookup.coding.kind, CallRequest(body: request.utf8()))
    do { return try coding.outcome(of: call, keyText: options.text).get() ?? .null } catch {
      throw error.toolError(lookup.settings)
    }
  }
}
