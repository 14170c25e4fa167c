import ByteCoding
public import HTTP
import Hypercore
import JSON
import Registry
import RegistryNode

/// Decides what to do for a request. See the module's head comment.
public struct Router: Sendable {
  private let access: Access
  private let observer: any NodeObserver
  private let sharesDrives: Bool

  public init(access: Access, observer: any NodeObserver, sharesDrives: Bool = false) {
    self.sharesDrives = sharesDrives
    self.access = access
    self.observer = observer
  }

  public func step(for request: HTTPRequest) -> Step {
    .continuing {
      do { return try route(request) } catch let failure as RequestTarget.Failure {
        throw Refusal.badRequest(failure.description)
      }
    }
  }

  private func route(_ request: HTTPRequest) throws -> Step {
    // `OPTIONS *` asks about the server as a whole.
    if request.method == "OPTIONS", request.target == "*" { return .answer(Self.allow(["GET", "HEAD", "OPTIONS"])) }
    let target = try RequestTarget(request.target)
    guard let resource = try Resource(path: target.path) else {
      throw Refusal(.notFound, "NOT_FOUND", "there is no \(target.path); there are: \(Resource.paths)")
    }
    guard resource.methods.contains(request.method) else {
      throw Refusal(
        .methodNotAllowed, "METHOD_NOT_ALLOWED",
        "\(target.path) takes \(resource.methods.joined(separator: ", ")), not \(request.method)",
        ["Allow": resource.methods.joined(separator: ", ")])
    }
    if request.method == "OPTIONS" { return .answer(Self.allow(resource.methods)) }
    // The page itself tells nothing about the registry.
    if resource == .page { return .answer(Page.response(to: request)) }
    let right = try access.right(of: request)
    let query = try Parameters(target, known: resource.parameters)
    switch resource {
    case .page: return .answer(Page.response(to: request))
    case .entries: return try EntryList(query, request.fields).step
    case .entry(let name):
      if ["PUT", "DELETE"].contains(request.method) { try need(.write, right, request) }
      return EntryRequests(name: name, request: request, right: right).step
    case .history(let name): return try EntryHistory(name, query).step
    case .drive(let key):
      guard sharesDrives else { throw FileList.refusal("this node serves no drives: it runs without --drives") }
      return try FileList(key, query).step
    case .changes: return try changes(request, query)
    case .status:
      return .ask(.init(right: right, method: "node-status", value: [])) { result in
        .answering { .json(try result.refusing()) }
      }
    case .peers: return .askPeers { .json(["peers": .array($0)]) }
    case .health: return .read("health") { [observer] _ in Health.verdict(try observer.status()) }
    case .ready: return .read("ready") { [observer] _ in Health.readiness(try observer.status()) }
    case .metrics: return metrics
    case .graph: return .draw
    case .call(let method):
      try need(RegistryMethod.named(method)?.need ?? .read, right, request)
      return MethodCall(name: method, request: request, right: right).step
    }
  }

  private static func allow(_ methods: [String]) -> HTTPResponse {
    HTTPResponse(.noContent, ["Allow": methods.joined(separator: ", ")])
  }

  /// Checks the right here as well, to tell a client without a token from one with a wrong token.
  private func need(_ need: RegistryRights.Need, _ right: RegistryRights.Need, _ request: HTTPRequest) throws(Refusal) {
    guard !right.includes(need) else { return }
    let name = need == .admin ? "admin" : "write"
    guard request.fields["Authorization"] != nil else {
      throw access.unauthorized("this needs a token with the right \(name): Authorization: Bearer TOKEN")
    }
    throw Refusal(.forbidden, "NOT_AUTHORIZED", "this token has not the right \(name)")
  }

  private func changes(_ request: HTTPRequest, _ query: Parameters) throws -> Step {
    // A browser that connects again repeats the first address, so the newer position is in the field.
    let text = request.fields["Last-Event-ID"].flatMap { $0.isEmpty ? nil : $0 } ?? query["since"]
    let position = try text.map { try ChangePosition($0) }
    return request.method == "HEAD" ? .answer(Self.eventStream) : .follow(ChangeFeed(after: position))
  }

  /// The head of the answer to ``Step/follow(_:)``.
  public static let eventStream = HTTPResponse(
    .ok, ["Content-Type": "text/event-stream", "Cache-Control": "no-store", "X-Accel-Buffering": "no"])

  private var metrics: Step {
    .read("metrics") { [observer] service in
      var count: Int?
      do { count = try service.node.entryCount() } catch is LogError {
        // Blocks of the view are missing after a fast-forward.
      }
      let text = Metrics.text(try observer.status(), observer.figures, entryCount: count)
      return HTTPResponse(.ok, type: "text/plain; version=0.0.4; charset=utf-8", Array(text.utf8))
    }
  }

  /// A response with the fields that all responses have: browsers show it to no other origin, take it for nothing but
  /// what it is, and ask again before they use it a second time.
  public static func complete(_ response: HTTPResponse) -> HTTPResponse {
    var response = response
    if response.fields["Cache-Control"] == nil { response.fields["Cache-Control"] = "private, no-cache" }
    response.fields["Cross-Origin-Resource-Policy"] = "same-origin"
    response.fields["X-Content-Type-Options"] = "nosniff"
    return response
  }

  /// The answer to a request that the server does not accept at all.
  public static func refusal(_ status: HTTPStatus, code: String, _ reason: String) -> HTTPResponse {
    Refusal(status, code, reason).response
  }
}
