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
  private let commands: [String]

  /// - Parameter commands: the methods that commands answer.
  public init(access: Access, observer: any NodeObserver, sharesDrives: Bool = false, commands: [String] = []) {
    self.commands = commands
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

  /// The largest body of a client that may only read: all that such a call names is an entry.
  private static let readerByteCount = 64 << 10

  /// How large a body the answer to a request needs; nil when the head decides it.
  public func bodyByteCount(for head: HTTPRequest) -> Int? {
    guard ["PUT", "POST"].contains(head.method), let (resource, _) = try? find(head),
      let right = try? access.right(of: head, needing: need(head, resource))
    else { return nil }
    if case .call(let name) = resource, !commands.containsExactly(name) {
      guard case .type? = RegistryMethod.named(name)?.request else { return nil }
    }
    return right == .read ? Self.readerByteCount : .max
  }

  /// What a request is about, if that has the request's method.
  private func find(_ request: HTTPRequest) throws -> (Resource, RequestTarget) {
    let target = try RequestTarget(request.target)
    guard let resource = try Resource(path: access.address?.inner(target.path) ?? target.path) else {
      let place = access.address.flatMap { $0.path.isEmpty ? nil : ", below \($0.path)" } ?? ""
      throw Refusal(.notFound, "NOT_FOUND", "there is no \(target.path); there are\(place): \(Resource.paths)")
    }
    guard resource.methods.contains(request.method) else {
      throw Refusal(
        .methodNotAllowed, "METHOD_NOT_ALLOWED",
        "\(target.path) takes \(resource.methods.joined(separator: ", ")), not \(request.method)",
        ["Allow": resource.methods.joined(separator: ", ")])
    }
    return (resource, target)
  }

  private func route(_ request: HTTPRequest) throws -> Step {
    // `OPTIONS *` asks about the server as a whole.
    if request.method == "OPTIONS", request.target == "*" { return .answer(Self.allow(["GET", "HEAD", "OPTIONS"])) }
    let (resource, target) = try find(request)
    if request.method == "OPTIONS" { return .answer(Self.allow(resource.methods)) }
    // The page itself tells nothing about the registry.
    if resource == .page { return .answer(Page.response(to: request)) }
    if resource == .ready { return readiness(request) }
    let right = try access.right(of: request, needing: need(request, resource))
    let query = try Parameters(resource.heedsQuery ? target.parameters : [], known: resource.parameters)
    switch resource {
    case .page: return .answer(Page.response(to: request))
    case .entries: return try EntryList(query, request.fields).step
    case .entry(let name): return try query.waiting(EntryRequests(name: name, request: request, right: right).step)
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
    case .ready: return readiness(request)
    case .metrics: return metrics
    case .graph: return .draw
    case .call(let method):
      return try query.waiting(MethodCall(name: method, request: request, right: right, commands: commands).step)
    }
  }

  private static func allow(_ methods: [String]) -> HTTPResponse {
    HTTPResponse(.noContent, ["Allow": methods.joined(separator: ", ")])
  }

  /// The right that a request needs. The node checks it as well, but only after the body has been read.
  private func need(_ request: HTTPRequest, _ resource: Resource) -> RegistryRights.Need {
    guard case .call(let name) = resource else { return ["PUT", "DELETE"].contains(request.method) ? .write : .read }
    return RegistryMethod.named(name)?.need ?? (commands.containsExactly(name) ? .write : .read)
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

  /// Many load balancers can send neither a token nor a name.
  private func readiness(_ request: HTTPRequest) -> Step {
    let mayRead = (try? access.right(of: request, needing: .read)) != nil
    return .read("ready") { [observer] _ in Health.readiness(try observer.status(), withDetails: mayRead) }
  }

  private var metrics: Step {
    .read("metrics") { [observer] service in
      var count: Int?
      do { count = try service.node.entryCountAtOnce() } catch is LogError {
        // Blocks of the view are missing after a fast-forward.
      }
      let text = Metrics.text(try observer.status(), observer.figures, entryCount: count)
      return HTTPResponse(.ok, type: "text/plain; version=0.0.4; charset=utf-8", Array(text.utf8))
    }
  }

  /// What the client gets for the last step of its request.
  public func complete(_ response: HTTPResponse, for request: HTTPRequest) -> HTTPResponse {
    var response = response
    // Writes check their conditions in their transaction.
    if ["GET", "HEAD"].contains(request.method), [.ok, .notModified].contains(response.status),
      let wanted = request.fields["If-Match"], !EntityTag.isNamed(response.fields["ETag"] ?? "", in: wanted)
    {
      return Self.refusal(.preconditionFailed, code: "PRECONDITION_FAILED", "If-Match does not name the present tag")
    }
    if let address = access.address, let link = response.fields["Link"], link.hasPrefix("</") {
      response.fields["Link"] = "<" + address.path + link.dropFirst()
    }
    return Self.complete(response)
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
    complete(Refusal(status, code, reason, code == "BUSY" ? ["Retry-After": "1"] : [:]).response)
  }
}
