import Autobase
import CompactEncoding
import HTTP
import HyperDB
import JSON
import QueryIndex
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
    let plan = try scan == nil ? plan(in: view, state, service) : selection.plans[0]
    // A page from two states has no tag.
    let tag: HTTPFields = if case .newest = list.source { [:] } else { ["ETag": state.tag] }
    if tag["ETag"] != nil, EntityTag.isKnown(state.tag, to: fields) { return .done(HTTPResponse(.notModified, tag)) }
    if case .plan = selection.kind { return .done(.json(plan.json, .ok, tag)) }
    if let source = list.index.take(), usesIndex(for: plan), let index = source(state.length) {
      let definition = try view.definition()
      return .more(.work({ try? answer(plan, from: index, definition, state, tag) }, otherwise: list.step))
    }
    var scan = try scan ?? start(plan, state, at: service.node)
    let database = try view.database()
    let page = try service.share { try scan.answer(in: database, work: &$0, where: selection.query.wants) }
    list.scan = scan
    guard let page else { return .more(list.step) }
    let json = form.isEntries ? EntryPaths.page(page) : page
    return .done(response(json.utf8(), next: json["next"], state, tag))
  }

  private func response(_ body: [UInt8], next: JSON?, _ state: ViewState, _ tag: HTTPFields) -> HTTPResponse {
    var response = HTTPResponse.json(body, .ok, tag)
    if let path = selection.query.textsComparedWithNumbers.first {
      response.fields["Warning"] = "299 - \"\(Query.warning(ofText: RequestTarget.encode(path)))\""
    }
    if let next {
      let all = parameters + [(name: "after", value: next.string ?? next.text()), (name: "at", value: "\(state)")]
      let query = all.map { "\(RequestTarget.encode($0.name))=\(RequestTarget.encode($0.value))" }
      response.fields["Link"] = "<\(form.path)?\(query.joined(separator: "&"))>; rel=\"next\""
    }
    return response
  }

  /// The bee counts keys without reading them.
  private func usesIndex(for plan: QueryPlan) -> Bool {
    switch selection.kind {
    case .records: true
    case .count: !plan.isExact
    case .values, .newest, .plan: false
    }
  }

  private func answer(
    _ plan: QueryPlan, from index: QueryIndex, _ definition: Definition, _ state: ViewState, _ tag: HTTPFields
  ) throws -> HTTPResponse {
    let onlyCounts = if case .count = selection.kind { true } else { false }
    var filter: ((Value) -> Bool)?
    let (query, range) = (plan.query, plan.range)
    if plan.sortsInMemory {
      var scan = SortedScan(plan)
      _ = try index.page(
        range, of: definition, search: query.search, conditions: query.conditions, onlyCounts: true,
        maximumCheckCount: .max
      ) {
        if query.passesConditions($0) { scan.top.add($0) }
        return false
      }
      let page = try scan.page()
      return response(page.utf8(), next: page["next"], state, tag)
    }
    if plan.checksFields { filter = query.passesConditions }
    let page = try index.page(
      range, of: definition, search: query.search, conditions: plan.checksFields ? query.conditions : [],
      onlyCounts: onlyCounts,
      maximumCheckCount: Self.maximumCheckCount,
      where: filter)
    var next = try page.last.map { try range.position(of: $0) }
    if form.isEntries { next = next?["name"] }
    let body = page.reply(onlyCounts: onlyCounts, member: form.isEntries ? "entries" : "records", next: next)
    return response(body, next: next, state, tag)
  }

  private func start(_ plan: QueryPlan, _ state: ViewState, at node: RegistryNode) throws -> any ListScan {
    switch selection.kind {
    case .records, .plan: plan.scan(onlyCounts: false, maximumCheckCount: Self.maximumCheckCount)
    case .count: plan.scan(onlyCounts: true)
    case .values: DistinctValues(plan.range)
    case .newest:
      NewestRecords(
        plan.range, before: min(selection.lastBlock ?? .max, state.length), try node.base.view(RegistryView.name).past)
    }
  }

  /// The best plan whose index has all records in a state.
  private func plan(in view: DatabaseView, _ state: ViewState, _ service: RegistryService) throws -> QueryPlan {
    let then = try service.node.records.definition(at: state.length).collection(form.collection.fullName)
    for plan in selection.plans {
      guard let name = plan.range.index?.fullName, let then else { return plan }
      if let index = then.index(name), try !view.isIncomplete(for: RecordRange(then, index: index)) { return plan }
    }
    try service.requireComplete(selection.plans[0].range)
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
