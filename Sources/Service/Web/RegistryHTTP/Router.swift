import Autobase
import ByteCoding
package import Conflicts
public import HTTP
import JSON
package import QueryIndex
package import Registry
import RegistryNode
import Synchronization

/// Decides what to do for a request. See the module's head comment.
public struct Router: Sendable {
  /// Gives the query index of the view at a length, if there is one.
  package typealias IndexSource = @Sendable (UInt64) -> QueryIndex?

  private final class Proxy: Sendable { let choice = Mutex(ProxyChoice()) }

  package var index: IndexSource?
  package var mirrorFigures: @Sendable () -> MirrorFigures? = { nil }
  package var conflicts: @Sendable () -> ConflictIndex? = { nil }
  package var defaults = CallDefaults()
  private let proxy = Proxy()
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

  /// Call it for each request, also for those of the hub; see ``ProxyChoice``.
  package func note(_ head: HTTPRequest) {
    if head.fields["X-Sticky"] != nil { proxy.choice.withLock { $0.mark(at: .now) } }
  }

  /// The definition at hand may be out of date, or need blocks that are not here yet. So the node is asked for it before
  /// a request is refused because of it.
  public func step(for request: HTTPRequest) -> Step {
    do { return try followingSchema(request) } catch {
      let refusal = Refusal(explaining: error)
      guard [.badRequest, .notFound, .serverError].contains(refusal.status),
        refusal.status == .notFound || !isPlainRegistry,
        (try? access.right(of: request, needing: .read)) != nil
      else { return .answer(refusal.response) }
      let state = CallState()
      var describe = Self.describe
      describe.state = state
      return Step.ask(describe) { result in
        .continuing {
          // Where too few indexers can confirm a state, the node's own must do.
          if case .failure(let failure) = result, FailureCode(failure.code) != .memberInDoubt { throw Refusal(failure) }
          do { return try followingSchema(request) } catch
            where state.standing == .unconfirmed && request.method == "GET"
          {
            return .answer(CurrentRead.unconfirmed(Refusal(explaining: error).response))
          }
        }
      }.reading(HTTPCallOptions.consistency(ofUnread: request, defaults))
    }
  }

  /// Reads a request again if the schema has changed while it waited for a fresh state.
  private func followingSchema(_ request: HTTPRequest) throws -> Step {
    let first = try route(request)
    guard case .ask(let call, let next) = first, [.fresh, .settled, .current].contains(call.options.consistency),
      !isPlainRegistry
    else { return first }
    let hash = try observer.node.definition().hash
    return .ask(call) { result in
      var hasWritten = call.writes
      if case .failure(let failure) = result, FailureCode(failure.code) != .notSigned { hasWritten = false }
      return hasWritten || (try? observer.node.definition().hash) ?? hash == hash ? next(result) : step(for: request)
    }
  }

  private static let describe = RegistryService.Call(right: .read, method: DatabaseMethod.describe.name, value: [])

  private var isPlainRegistry: Bool { observer.node.isPlainRegistry }

  /// The largest body of a client that may only read: all that such a call names is a key or a range.
  private static let readerByteCount = 64 << 10

  /// How large a body the answer to a request needs; nil when the head decides it.
  public func bodyByteCount(for head: HTTPRequest) -> Int? {
    guard ["PUT", "PATCH", "POST"].contains(head.method) else { return nil }
    var need = RegistryRights.Need.write
    do {
      if case .call(let name) = try find(head).0 {
        let call = try method(name)
        guard call.takesBody else { return nil }
        need = call.need
      }
    } catch {
      // The next definition may have it.
      guard !isPlainRegistry else { return nil }
    }
    return (try? access.right(of: head, needing: need)).map { $0 == .read ? Self.readerByteCount : .max }
  }

  /// What a request is about, if that has the request's method.
  private func find(_ request: HTTPRequest) throws -> (Resource, RequestTarget) {
    let target = try RequestTarget(request.target)
    var found: Resource?
    let path = Path(access.address?.inner(target.path) ?? target.path)
    if let path { found = try Resource(own: path) }
    // Only those who may read learn the names of collections.
    if found == nil, !isPlainRegistry { _ = try access.right(of: request, needing: .read) }
    if let path, !Resource.isOwn(path.first) { found = try Resource(path, in: observer.node.definition()) }
    guard let resource = found else {
      let place = access.address.flatMap { $0.path.isEmpty ? nil : ", below \($0.path)" } ?? ""
      let paths = Resource.paths(of: try observer.node.definition()).joined(separator: ", ")
      throw Refusal(.notFound, "NOT_FOUND", "unknown path \(target.path); the available paths are\(place): \(paths)")
    }
    guard resource.methods.contains(request.method) else {
      throw Refusal(
        .methodNotAllowed, "METHOD_NOT_ALLOWED",
        "the path \(target.path) allows only \(resource.methods.joined(separator: ", ")), not \(request.method)",
        ["Allow": resource.methods.joined(separator: ", ")])
    }
    return (resource, target)
  }

  private func method(_ name: String) throws -> MethodCall {
    try MethodCall(name, commands: commands) { try observer.node.definition() }
  }

  private func route(_ request: HTTPRequest) throws -> Step {
    // `OPTIONS *` asks about the server as a whole.
    if request.method == "OPTIONS", request.target == "*" { return .answer(Self.allow(["GET", "HEAD", "OPTIONS"])) }
    let pages = ApplicationPages(access)
    if let answer = pages.preflight(request) { return .answer(answer) }
    let (resource, target) = try find(request)
    try pages.check(request, for: resource)
    if request.method == "OPTIONS" { return .answer(Self.allow(resource.methods)) }
    // The page itself tells nothing about the database.
    if case .page = resource { return .answer(Page.response(to: request)) }
    if case .ready = resource { return readiness(request, target) }
    let right = try access.right(of: request, needing: need(request, resource))
    let query = try resource.parameters(target.parameters, method: request.method)
    let subject = try subject(request, resource)
    let options = try HTTPCallOptions(request, query, path: target.path, subject, defaults)
    guard subject == .readingRecords, options.consistency == .current else {
      return try step(for: resource, request, target, query, right, options)
    }
    return try CurrentRead.step(for: request, at: observer.node) {
      try step(for: resource, $0, target, query, right, options.reading($1))
    }
  }

  private func subject(_ request: HTTPRequest, _ resource: Resource) throws -> HTTPCallOptions.Subject {
    switch resource {
    case .list, .record, .history, .drive:
      Resource.need(of: request.method) == .read ? .readingRecords : .writingRecords
    case .call(let name): try method(name).subject
    default: .other
    }
  }

  private func step(
    for resource: Resource, _ request: HTTPRequest, _ target: RequestTarget, _ query: Parameters,
    _ right: RegistryRights.Need, _ options: HTTPCallOptions
  ) throws -> Step {
    let consistency = options.consistency
    switch resource {
    case .page: return .answer(Page.response(to: request))
    case .schema: return .reply(of: Self.describe)
    case .openAPI: return openAPI(for: request)
    case .list(let form) where request.method == "POST":
      return try RecordRequests.post(form, request, right: right, options: options)
    case .list(let form):
      return try RecordList(form, query, request.fields, consistency, index: index).step.reading(consistency)
    case .record(let form, let key):
      return try RecordRequests(form: form, key: form.key(key), request: request, right: right, options: options)
        .step()
    case .history(let form, let key):
      return try RecordHistory(form, key: form.key(key), query, consistency).step.reading(consistency)
    case .drive(let key):
      guard sharesDrives else { throw FileList.refusal("this node serves no drives: it runs without --drives") }
      return try FileList(key, query, consistency).step.reading(consistency)
    case .changes:
      let feed = try ChangeFeed(request, query, consistency) { try observer.node.definition() }
      return request.method == "HEAD" ? .answer(Self.eventStream) : .follow(feed)
    case .status: return status(for: (try? access.caller(of: request, needing: .read))?.grant.name)
    case .conflicts: return try ConflictList(query).step(conflicts() ?? ConflictIndex())
    case .repair: return try ConflictRepair(query, request).step(conflicts() ?? ConflictIndex())
    case .peers: return .askPeers { .json(["peers": .array($0)]) }
    case .health: return .report("http-health") { [observer] _ in Health.verdict(try observer.status()) }
    case .ready: return readiness(request, target)
    case .metrics: return metrics
    case .graph: return .draw
    case .call(let name):
      return try method(name).step(request, right: right, options: options) { try observer.node.definition() }
    case .outcome(let writer, let length):
      let ticket = try Ticket(["writer": .string(writer), "length": .integer(Int64(length) ?? 0)])
      return .reply(of: WriteAnswer.outcome(of: ticket))
    }
  }

  private static func allow(_ methods: [String]) -> HTTPResponse {
    HTTPResponse(.noContent, ["Allow": methods.joined(separator: ", ")])
  }

  /// The right that a request needs. The node checks it as well, but only after the body has been read.
  private func need(_ request: HTTPRequest, _ resource: Resource) -> RegistryRights.Need {
    guard case .call(let name) = resource else { return Resource.need(of: request.method) }
    return (try? method(name).need) ?? .read
  }

  /// The head of the answer to ``Step/follow(_:)``.
  public static let eventStream = HTTPResponse(
    .ok, ["Content-Type": "text/event-stream", "Cache-Control": "no-store", "X-Accel-Buffering": "no"])

  /// Many load balancers can send neither a token nor a name.
  private func readiness(_ request: HTTPRequest, _ target: RequestTarget) -> Step {
    let needsChoice = target.parameters.contains { $0.name == "sticky" }
    // A proxy asks all nodes several times a second, and only the chosen one needs its status for the answer.
    if needsChoice, !proxy.choice.withLock({ $0.check(isReady: false, at: .now) }) { return .answer(Health.unused) }
    let mayRead = (try? access.right(of: request, needing: .read)) != nil
    let needsReplicas = target.parameters.contains { $0.name == "replicas" }
    return .report("http-ready") { [observer, proxy] _ in
      let answer = Health.readiness(try observer.status(), needsReplicas: needsReplicas, withDetails: mayRead)
      guard needsChoice else { return answer }
      return proxy.choice.withLock { $0.check(isReady: answer.status == .ok, at: .now) } ? answer : Health.unused
    }
  }

  /// What is wrong with a node matters most when its records cannot be counted, as after a fast-forward.
  private static func counts(_ node: RegistryNode) -> [(collection: RecordCollection, count: Int)] {
    (try? node.base.reading { try node.recordCountsAtOnce() }) ?? []
  }

  private func status(for caller: String?) -> Step {
    .report("node-status") { [observer] service in
      var object = try JSON(parsingExactly: service.describe?() ?? []).object ?? JSONObject()
      object["records"] = .object(
        JSONObject(Self.counts(service.node).map { ($0.collection.name, .integer(Int64($0.count))) }))
      object["caller"] = caller.map { .string($0) }
      // Like `/metrics`, these are for the node's HTTP clients, and not for its peers and RPC callers.
      let figures = observer.figures
      var space = figures.space
      space?.trash = ReplicaStatus(object["copies"])?.trashByteCount
      object["space"] = space?.json
      if let free = figures.freeByteCount {
        object["storeBytes"] = .integer(Int64(clamping: figures.storeByteCount))
        object["freeBytes"] = .integer(Int64(clamping: free))
      }
      return .json(.object(object))
    }
  }

  /// Asks `describe` first, which waits until a node that has just joined knows its database.
  private func openAPI(for request: HTTPRequest) -> Step {
    .ask(Self.describe) { result in
      .continuing {
        _ = try result.refusing()
        return APIDescription(try observer.node.definition(), commands: commands, access, for: request).step
      }
    }
  }

  private var metrics: Step {
    .report("http-metrics") { [observer, mirrorFigures] service in
      let text = Metrics.text(
        try observer.status(), observer.figures, mirrorFigures(), counts: Self.counts(service.node))
      return HTTPResponse(.ok, type: "text/plain; version=0.0.4; charset=utf-8", Array(text.utf8))
    }
  }

  /// What the client gets for the last step of its request.
  public func complete(_ response: HTTPResponse, for request: HTTPRequest) -> HTTPResponse {
    var response = response
    // Writes check their conditions in their transaction.
    if ["GET", "HEAD"].contains(request.method), [.ok, .nonAuthoritative, .notModified].contains(response.status),
      let wanted = request.fields["If-Match"], !EntityTag.isNamed(response.fields["ETag"] ?? "", in: wanted)
    {
      return Self.refusal(
        .preconditionFailed, code: "PRECONDITION_FAILED", "the header If-Match does not match the current ETag")
    }
    if let address = access.address, let link = response.fields["Link"], link.hasPrefix("</") {
      response.fields["Link"] = "<" + address.path + link.dropFirst()
    }
    if let address = access.address {
      for name in ["Location", "Content-Location"] {
        response.fields[name] = response.fields[name].map { address.path + $0 }
      }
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
