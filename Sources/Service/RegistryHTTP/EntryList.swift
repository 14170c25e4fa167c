import CompactEncoding
import HTTP
import HypercoreCrypto
import JSON
import Registry
import RegistryNode

/// Answers `GET /entries`: a page of entries, as `list-entries` replies.
///
/// It checks more entries than that method, so that a search for rare words still answers with a whole page.
struct EntryList: Sendable {
  private enum Source {
    /// The state that the client has named.
    case named(ViewState)
    /// The state at the first look; nil before it.
    case first(ViewState?)
    /// The newest state at each look, since the order has changed under the search.
    case newest
  }

  private var scan: RecordScan
  private let request: ListRequest
  private let search: TextSearch?
  private var source = Source.first(nil)
  private let fields: HTTPFields
  /// What the address of the next page repeats.
  private let parameters: [(String, String)]

  private static let maximumCheckCount = 200_000

  init(_ query: Parameters, _ fields: HTTPFields) throws(Refusal) {
    self.fields = fields
    var request = ListRequest(
      type: query["type"], owner: query["owner"], after: query["after"], limit: try query.number("limit") ?? 0,
      reverse: try query.flag("reverse"))
    if let text = query["driveKey"] {
      guard let key = try? KeyIdentifier.decode(text) else { throw .badRequest("driveKey is a key, not \(text)") }
      request.driveKey = key
    }
    self.request = request
    scan = RecordScan(request.query, maximumCheckCount: Self.maximumCheckCount)
    search = try query["search"].map { text throws(Refusal) in try TextSearch(text) }
    if let text = query["at"] { source = .named(try ViewState(text)) }
    parameters =
      ["type", "owner", "driveKey", "search", "limit"].compactMap { name in query[name].map { (name, $0) } }
      + (request.reverse ? [("reverse", "true")] : [])
  }

  var step: Step { .look("list", look) }

  private func look(_ service: RegistryService) throws -> Look {
    var list = self
    let (database, state) = try list.open(service.node)
    // A page from two states has no tag.
    let tag: HTTPFields = if case .newest = list.source { [:] } else { ["ETag": state.tag] }
    if tag["ETag"] != nil, EntityTag.isKnown(state.tag, to: fields) { return .done(HTTPResponse(.notModified, tag)) }
    let page = try service.share { work in
      try list.scan.advance(in: database.database, work: &work) {
        Entry($0).map { request.wants($0) && search?.matches($0) ?? true } == true
      }
    }
    guard let page = page.map({ ListResponse($0) }) else { return .more(list.step) }
    var object = JSONObject([("entries", .array(try page.entries.map { try EntryForm.json($0) }))])
    if let next = page.next { object["next"] = .string(next) }
    var response = HTTPResponse.json(.object(object), .ok, tag)
    if let next = page.next {
      let all = parameters + [("after", next), ("at", "\(state)")]
      let query = all.map { "\($0)=\(RequestTarget.encode($1))" }.joined(separator: "&")
      response.fields["Link"] = "</entries?\(query)>; rel=\"next\""
    }
    return .done(response)
  }

  private mutating func open(_ node: RegistryNode) throws -> (RegistryView, ViewState) {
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
    return (node.view, try ViewState(node))
  }
}
