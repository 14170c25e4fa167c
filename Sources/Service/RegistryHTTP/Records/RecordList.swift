import CompactEncoding
import HTTP
import HyperDB
import JSON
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
  /// What the address of the next page repeats.
  private let parameters: [(name: String, value: String)]

  static let maximumCheckCount = 200_000

  init(_ form: RecordForm, _ query: Parameters, _ fields: HTTPFields) throws {
    (self.form, self.fields) = (form, fields)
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
    let (view, state) = try list.open(service.node)
    var scan = try self.scan ?? start(query(in: view, state, service), state)
    // A page from two states has no tag.
    let tag: HTTPFields = if case .newest = list.source { [:] } else { ["ETag": state.tag] }
    if tag["ETag"] != nil, EntityTag.isKnown(state.tag, to: fields) { return .done(HTTPResponse(.notModified, tag)) }
    let database = try view.database()
    let page = try service.share { try scan.answer(in: database, work: &$0, where: selection.wants) }
    list.scan = scan
    guard let page else { return .more(list.step) }
    let json = form.isEntries ? EntryPaths.page(page) : page
    var response = HTTPResponse.json(json, .ok, tag)
    if let next = json["next"] {
      let all = parameters + [(name: "after", value: next.string ?? next.text()), (name: "at", value: "\(state)")]
      let query = all.map { "\(RequestTarget.encode($0.name))=\(RequestTarget.encode($0.value))" }
      response.fields["Link"] = "<\(form.path)?\(query.joined(separator: "&"))>; rel=\"next\""
    }
    return .done(response)
  }

  private func start(_ query: RecordQuery, _ state: ViewState) -> any ListScan {
    switch selection.kind {
    case .records: RecordScan(query, maximumCheckCount: Self.maximumCheckCount)
    case .count: RecordCount(query, countsKeys: selection.isDecided(by: query))
    case .values: FieldValues(query)
    case .newest: NewestRecords(query, before: min(selection.lastBlock ?? .max, state.length))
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
    case .first(nil): source = .first(try ViewState(node))
    case .newest: break
    }
    return (node.records, try ViewState(node))
  }
}
