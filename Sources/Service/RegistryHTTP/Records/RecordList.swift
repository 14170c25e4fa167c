import Autobase
import CompactEncoding
import HTTP
import HyperDB
import JSON
import ReadIndex
import Registry
import RegistryNode

/// Answers `GET /COLLECTION`: a page of records, as `list-COLLECTION` replies.
///
/// It checks more records than that method, so that a search for rare words still answers with a whole page. A
/// ``ListKind`` asks for other answers about the same selection.
struct RecordList: Sendable {
  private enum Source {
    /// The state that the client has named.
    case named(ViewState)
    /// The state at the first look; nil before it.
    case first(ViewState?)
    /// The newest state at each look, since the order has changed under the search.
    case newest
  }

  private let form: RecordForm
  private let selection: RecordSelection
  /// Nil before the first look, which finds out what indexes are complete.
  private var scan: (any ListScan)?
  private var source = Source.first(nil)
  private let fields: HTTPFields
  private let consistency: Consistency
  /// Whether the node has made sure that it is not just behind the state that the client has named.
  private var hasCaughtUp = false
  /// Nil once the bee is to answer.
  private var index: Router.IndexSource?
  /// What the address of the next page repeats.
  private let parameters: [(name: String, value: String)]

  static let maximumCheckCount = RecordCount.maximumCheckCount

  init(
    _ form: RecordForm, _ query: Parameters, _ fields: HTTPFields, _ consistency: Consistency,
    index: Router.IndexSource?
  ) throws {
    (self.form, self.fields, self.consistency, self.index) = (form, fields, consistency, index)
    selection = try RecordSelection(query, form)
    let flags = try (query.flag("reverse") ? ["reverse"] : []) + [selection.kind.flag].compactMap(\.self)
    parameters =
      query.all.filter { !(["after", "at", "reverse"] + flags).contains($0.name) }
      + flags.map { (name: $0, value: "true") }
    if let text = query["at"] { source = .named(try ViewState(text)) }
  }

  var step: Step { .look("http-list", look) }

  private func look(_ service: RegistryService) throws -> Look {
    var list = self
    if case .named(let state) = source, state.length > (try ViewState(service.node, consistency).length) {
      // The client may have the state from another node.
      guard hasCaughtUp else {
        list.hasCaughtUp = true
        return .more(list.step.reading(.settled))
      }
      if consistency != .local { throw Refusal(.notFound, "NO_SUCH_STATE", "the state \(state) is not signed") }
    }
    let (view, state) = try list.open(service.node)
    let query = try scan == nil ? query(in: view, state, service) : selection.queries[0]
    // A page from two states has no tag.
    let tag: HTTPFields = if case .newest = list.source { [:] } else { ["ETag": state.tag] }
    if tag["ETag"] != nil, EntityTag.isKnown(state.tag, to: fields) { return .done(HTTPResponse(.notModified, tag)) }
    if let source = list.index.take(), usesIndex(for: query), let index = source(state.length) {
      let definition = try view.definition()
      return .more(.work({ try? answer(query, from: index, definition, state, tag) }, otherwise: list.step))
    }
    var scan = try scan ?? start(query, state, at: service.node)
    let database = try view.database()
    let page = try service.share { try scan.answer(in: database, work: &$0, where: selection.wants) }
    list.scan = scan
    guard let page else { return .more(list.step) }
    let json = form.isEntries ? EntryPaths.page(page) : page
    return .done(response(json.utf8(), next: json["next"], state, tag))
  }

  private func response(_ body: [UInt8], next: JSON?, _ state: ViewState, _ tag: HTTPFields) -> HTTPResponse {
    var response = HTTPResponse.json(body, .ok, tag)
    if let next {
      let all = parameters + [(name: "after", value: next.string ?? next.text()), (name: "at", value: "\(state)")]
      let query = all.map { "\(RequestTarget.encode($0.name))=\(RequestTarget.encode($0.value))" }
      response.fields["Link"] = "<\(form.path)?\(query.joined(separator: "&"))>; rel=\"next\""
    }
    return response
  }

  /// The bee counts keys without reading them.
  private func usesIndex(for query: RecordQuery) -> Bool {
    switch selection.kind {
    case .records: true
    case .count: !selection.isDecided(by: query)
    case .values, .newest: false
    }
  }

  private func answer(
    _ query: RecordQuery, from index: ReadIndex, _ definition: Definition, _ state: ViewState, _ tag: HTTPFields
  ) throws -> HTTPResponse {
    let onlyCounts = if case .count = selection.kind { true } else { false }
    var filter: ((Value) -> Bool)?
    if selection.hasFilters { filter = { selection.passesFilters($0) } }
    let page = try index.page(
      query, of: definition, search: selection.search, onlyCounts: onlyCounts,
      maximumCheckCount: Self.maximumCheckCount,
      where: filter)
    var next = try page.last.map { try query.position(of: $0) }
    if form.isEntries { next = next?["name"] }
    var body: [UInt8] = []
    body.reserveCapacity(page.records.count + 256)
    body += (onlyCounts ? "{\"count\":\(page.count)" : form.isEntries ? "{\"entries\":[" : "{\"records\":[").utf8
    body += page.records
    body += ((onlyCounts ? "" : "]") + (next == nil ? "" : ",\"next\":")).utf8
    next?.write(to: &body)
    body += "}".utf8
    return response(body, next: next, state, tag)
  }

  private func start(_ query: RecordQuery, _ state: ViewState, at node: RegistryNode) throws -> any ListScan {
    switch selection.kind {
    case .records: RecordScan(query, maximumCheckCount: Self.maximumCheckCount)
    case .count: RecordCount(query, countsKeys: selection.isDecided(by: query))
    case .values: FieldValues(query)
    case .newest:
      NewestRecords(
        query, before: min(selection.lastBlock ?? .max, state.length), try node.base.view(RegistryView.name).past)
    }
  }

  /// The best query whose index has all records in a state.
  private func query(in view: DatabaseView, _ state: ViewState, _ service: RegistryService) throws -> RecordQuery {
    let then = try service.node.records.definition(at: state.length).collection(form.collection.fullName)
    for query in selection.queries {
      guard let name = query.index?.fullName, let then else { return query }
      if let index = then.index(name), try !view.isIncomplete(for: RecordQuery(then, index: index)) { return query }
    }
    try service.requireComplete(selection.queries[0])
    throw Refusal(.conflict, "INDEX_INCOMPLETE", "the index did not have all records in the state \(state)")
  }

  private mutating func open(_ node: RegistryNode) throws -> (DatabaseView, ViewState) {
    switch source {
    case .named(let state):
      let found = try state.database(node)
      source = .named(found.1)
      return found
    case .first(let state?):
      do { return try state.database(node) } catch is Refusal { source = .newest }
    case .first(nil) where consistency != .local:
      source = .named(try ViewState(node, consistency))
      return try open(node)
    case .first(nil): source = .first(try ViewState(node))
    case .newest: break
    }
    return (node.records, try ViewState(node))
  }
}
