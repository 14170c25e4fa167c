import ArgumentParser
import CompactEncoding
import JSON
import RegistryCalls
import RegistryClient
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

/// Asks for one page after the other, all of one state.
final class ListCall {
  private let lookup: MethodLookup
  private let asked: ListCallOptions
  private let options: OutputOptions
  /// Whether the state is the node's own. Further calls then do not wait for a majority again.
  private var isUnconfirmed = false

  init(lookup: MethodLookup, asked: ListCallOptions, options: OutputOptions) {
    (self.lookup, self.asked, self.options) = (lookup, asked, options)
  }

  private var coding: any MethodCoding { (lookup.coding as? EntryQueryCoding)?.sent ?? lookup.coding }
  private var consistency: Consistency { lookup.settings.consistency(of: lookup.coding.kind) }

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
      do { try output.line(ask(["explain": .object(request)], runner, needsMajority: false)) } catch let failure
        as CallFailure
      {
        throw failure.toolError(lookup.settings)
      }
    } else if asked.count {
      let sum = Int64(try read(ListPages(request, limit: limit, pageSize: nil, consistency), runner))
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
        let pages = ListPages(request, limit: .max, pageSize: Query.maximumLimit, consistency, holdsRecordsBack: true)
        try read(pages, runner, onStartingOver: { top = TopRecords(query) }) {
          top.add(try collection.types.value($0, collection.type, isStrict: false))
        }
        for record in top.finish().records {
          try write(collection.types.json(record, collection.type, keyText: options.text))
        }
      } else {
        try read(ListPages(request, limit: limit, pageSize: Query.maximumLimit, consistency), runner, take: write)
      }
    }
    try output.flush()
    return isUnconfirmed ? .ofUnconfirmedRead() : .success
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

  /// - Returns: the number of records.
  @discardableResult
  private func read(
    _ pages: consuming ListPages, _ runner: CallRunner, onStartingOver: () -> Void = {},
    take: (JSON) throws -> Void = { _ in }
  ) throws -> Int {
    while let call = pages.call {
      do {
        switch call {
        case .page(let request), .position(let request):
          let needsMajority = pages.callConsistency == .current && !isUnconfirmed
          try pages.take(ask(request, runner, needsMajority: needsMajority)).forEach(take)
        case .signatures:
          let answered = try runner.call(CallKind(RegistryMethod.waitSigned), CallRequest(body: []))
          _ = try answered.result.mapError { CallFailure($0) }.get()
          _ = pages.take(.null)
        }
      } catch let failure as CallFailure {
        guard pages.recover(from: FailureCode(failure.code)) else { throw failure.toolError(lookup.settings) }
        onStartingOver()
      }
    }
    return pages.count
  }

  /// - Throws: a ``CallFailure`` if the node refuses.
  private func ask(_ request: JSON, _ runner: CallRunner, needsMajority: Bool) throws -> JSON {
    let isLocal = consistency == .current && !needsMajority
    let call = try runner.call(lookup.coding.kind, CallRequest(body: request.utf8()), isQuestion: isLocal)
    if call.request.isUnconfirmed { isUnconfirmed = true }
    return try coding.outcome(of: call, keyText: options.text).get() ?? .null
  }
}
