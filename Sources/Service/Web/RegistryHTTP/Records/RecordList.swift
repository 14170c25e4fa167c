import Autobase
import CompactEncoding
import HTTP
import HyperDB
import JSON
import QueryExecutor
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
    /// The state at the first time slice; nil before it.
    case first(ViewState?)
    /// A state that is still to be chosen, since a reordering or a compaction has removed the first one.
    case lasting(CallState)
  }

  private let form: RecordForm
  private let selection: RecordSelection
  /// The running query; nil before the first time slice, which finds out which indexes are complete.
  private var executor: QueryExecutor?
  private var source = Source.first(nil)
  private let fields: HTTPFields
  private let consistency: Consistency
  /// Whether the node has made sure that it is not just behind the state that the client has named.
  private var hasCaughtUp = false
  /// The source of the query index; nil once the query must use the Hyperbee.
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

  var step: Step {
    let state: CallState? = if case .lasting(let state) = source { state } else { nil }
    return .look("http-list", state: state) { service in
      do { return try look(service) } catch let error as QueryExecutor.IncompleteIndex {
        throw RegistryFailure.incompleteIndex(of: error.range)
      }
    }
  }

  private func look(_ service: RegistryService) throws -> Look {
    var list = self
    if case .named(let state) = source, state.length > (try ViewState(service.node, consistency).length) {
      // The client may have the state from another node.
      guard hasCaughtUp else {
        list.hasCaughtUp = true
        return .more(list.step.reading(.settled))
      }
      if consistency != .local {
        throw Refusal(
          .notFound, "NO_SUCH_STATE",
          "the requested state of the database (\(state)) is not signed by a majority of the indexers")
      }
    }
    guard let (view, state) = try list.open(service) else {
      (list.source, list.executor) = (.lasting(CallState()), nil)
      return .more(list.step)
    }
    var executor = try executor ?? start(in: view, state, at: service.node)
    let tag: HTTPFields = ["ETag": state.tag]
    if EntityTag.isKnown(state.tag, to: fields) { return .done(HTTPResponse(.notModified, tag)) }
    if case .plan = selection.kind { return .done(.json(executor.plan.json, .ok, tag)) }
    if let source = list.index.take(), executor.suitsQueryThread, let rows = source(state.length) {
      let index = (rows, try view.definition())
      return .more(.work({ [executor] in try? response(executor.page(from: index), state, tag) }, otherwise: list.step))
    }
    let page = try service.share { try executor.advance(in: view, work: &$0) }
    list.executor = executor
    return try page.map { .done(try response($0, state, tag)) } ?? .more(list.step)
  }

  private func response(_ page: QueryPage, _ state: ViewState, _ tag: HTTPFields) throws -> HTTPResponse {
    var page = page
    if selection.pagesByName { page.next = page.next?["name"] }
    var response = HTTPResponse.json(try page.bytes(naming: form.isEntries ? "entries" : "records"), .ok, tag)
    if let path = selection.query.textsComparedWithNumbers.first {
      response.fields["Warning"] = "299 - \"\(Query.warning(ofText: RequestTarget.encode(path)))\""
    }
    if let next = page.next {
      let all = parameters + [(name: "after", value: next.string ?? next.text()), (name: "at", value: "\(state)")]
      let query = all.map { "\(RequestTarget.encode($0.name))=\(RequestTarget.encode($0.value))" }
      response.fields["Link"] = "<\(form.path)?\(query.joined(separator: "&"))>; rel=\"next\""
    }
    return response
  }

  private func start(in view: DatabaseView, _ state: ViewState, at node: RegistryNode) throws -> QueryExecutor {
    guard try !node.records.hadPredecessor(of: form.collection, at: state.length) else {
      throw Refusal(
        .gone, "STATE_GONE",
        "the collection was dropped after the requested state of the database "
          + "(\(state)); start again without the parameter \"at\"")
    }
    let collection = try node.records.definition(at: state.length).collection(form.collection.fullName)
    let onlyCounts = if case .count = selection.kind { true } else { false }
    var executor: QueryExecutor
    do {
      executor = try QueryExecutor(
        selection.plans, in: view, asOf: collection, onlyCounts: onlyCounts, maximumCheckCount: Self.maximumCheckCount)
    } catch let error as QueryExecutor.IncompleteIndex {
      // A retry can help only while the index is still being filled.
      if try node.records.isIncomplete(for: error.range) { throw error }
      throw Refusal(
        .conflict, "INDEX_INCOMPLETE",
        "cannot use the index, because it was still being built in the requested state of the database (\(state))")
    }
    switch selection.kind {
    case .records, .count, .plan: break
    case .values: executor.use(DistinctValues(executor.plan.range))
    case .newest:
      let past = try node.base.view(RegistryView.name).past
      executor.use(NewestRecords(executor.plan.range, before: min(selection.lastBlock ?? .max, state.length), past))
    }
    return executor
  }

  /// - Returns: nil if the list must start over.
  private mutating func open(_ service: RegistryService) throws -> (DatabaseView, ViewState)? {
    let node = service.node
    switch source {
    case .named(let state):
      let found = try state.database(node)
      source = .named(found.1)
      return found
    case .first(let state?):
      do { return try state.database(node) } catch is Refusal { return nil }
    case .first(nil) where consistency != .local:
      source = .named(try ViewState(node, consistency))
      return try open(service)
    case .first(nil):
      let state = try ViewState(node)
      source = .first(state)
      return (node.records, state)
    case .lasting(let call):
      let found = try ViewState(length: service.lastingLength(for: call), hash: nil).database(node)
      source = .first(found.1)
      return found
    }
  }
}
