import CompactEncoding
import HTTP
import HypercoreCrypto
import JSON
import Registry
import RegistryNode

/// Answers `GET /entries`: a page of entries, as `list-entries` replies.
///
/// One look at the database checks a limited number of entries. When it finds too few, more looks follow, so that a
/// search for rare words still answers with a whole page.
struct EntryList: Sendable {
  private var request: ListRequest
  private let search: TextSearch?
  private var state: ViewState?
  private let fields: HTTPFields
  private let parameters: [(String, String)]
  private var entries: [JSON] = []
  private var byteCount = 0
  private var lookCount = 0

  /// How often to look for one page: 200,000 entries, with the limit of `RegistryView.list`.
  private static let maximumLookCount = 20

  init(_ query: Parameters, _ fields: HTTPFields) throws(Refusal) {
    self.fields = fields
    request = ListRequest(
      type: query["type"], owner: query["owner"], after: query["after"], limit: try query.number("limit") ?? 0,
      reverse: try query.flag("reverse"))
    if let text = query["driveKey"] {
      guard let key = try? KeyIdentifier.decode(text) else { throw .badRequest("driveKey is a key, not \(text)") }
      request.driveKey = key
    }
    search = query["search"].map { TextSearch($0) }
    if let text = query["at"] { state = try ViewState(text) }
    parameters = ["type", "owner", "driveKey", "search", "limit"].compactMap { name in query[name].map { (name, $0) } }
  }

  var step: Step { .look("list", look) }

  private func look(_ service: RegistryService) throws -> Look {
    let (database, state) = try (state ?? ViewState(service.node)).database(service.node)
    if EntityTag.isKnown(state.tag, to: fields) {
      return .done(HTTPResponse(.notModified, ["ETag": state.tag]))
    }
    var list = self
    list.state = state
    list.lookCount += 1
    list.request.limit = UInt64(request.effectiveLimit - entries.count)
    let found = try database.list(list.request, where: { search?.matches($0) ?? true })
    for entry in found.entries {
      list.entries.append(try EntryForm.json(entry))
      list.byteCount += entry.encoded().count
    }
    list.request.after = found.next
    let isFull =
      found.next == nil || list.entries.count >= request.effectiveLimit
      || list.byteCount >= RegistryView.maximumPageSize || list.lookCount == Self.maximumLookCount
    // The limit of the whole page applies to the next look as well.
    list.request.limit = request.limit
    return isFull ? .done(list.response(state, next: found.next)) : .more(list.step)
  }

  private func response(_ state: ViewState, next: String?) -> HTTPResponse {
    var object = JSONObject([("entries", .array(entries))])
    if let next { object["next"] = .string(next) }
    var response = HTTPResponse.json(.object(object), .ok, ["ETag": state.tag])
    if let next {
      let order = request.reverse ? [("reverse", "true")] : []
      let all = parameters + order + [("after", next), ("at", "\(state)")]
      let query = all.map { "\($0)=\(RequestTarget.encode($1))" }.joined(separator: "&")
      response.fields["Link"] = "</entries?\(query)>; rel=\"next\""
    }
    return response
  }
}
