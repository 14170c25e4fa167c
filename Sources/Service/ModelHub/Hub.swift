package import HTTP
package import HubProtocol
import Hypercore
import JSON
import Models
import RegistryCalls
import RegistryClient
package import RegistryHTTP
import RegistryNode

/// # ModelHub
///
/// Answers the clients of the Hugging Face Hub for the registry of a store (docs/formats/hub.md, docs/adr/0034).
///
/// Each request has a thread. It reads the signed view and the files from the store, and changes the registry by calling the
/// node, as `hc-drive` does. So the node's loop never waits for it, and the node may run in stages.
package final class Hub: Sendable {
  package struct Settings: Sendable {
    package let directory: String
    /// The most that unfinished uploads may take.
    package let uploadByteCount: UInt64
    /// Gives the answer for an error of the store or of a node.
    package var explain: @Sendable (any Error) -> HubError = { HubError(500, "\($0)") }
    /// Gets what the operator should know, since clients hide most messages.
    package var warn: @Sendable (String) -> Void = { _ in }

    package init(directory: String, uploadByteCount: UInt64) {
      (self.directory, self.uploadByteCount) = (directory, uploadByteCount)
    }
  }

  private let access: Access
  private let shelf: Shelf
  private let uploads: Uploads
  private let passes: Passes

  package init(_ settings: Settings, access: Access) {
    (self.access, passes) = (access, Passes(access))
    (shelf, uploads) = (Shelf(settings), Uploads(store: settings.directory, limit: settings.uploadByteCount))
  }

  /// What a request may mean; nil when it is not the hub's.
  private func routes(of head: HTTPRequest) -> (RequestTarget, [HubRoute])? {
    guard let target = try? RequestTarget(head.target), case let path = access.ownPath(target.path).utf8,
      let segments = try? path.split(separator: UInt8(ascii: "/")).map({ try RequestTarget.decode($0) }),
      case let routes = HubRoute.meanings(
        head.method, segments, isVisit: head.fields["Accept"]?.hasPrefix("text/html") == true), !routes.isEmpty
    else { return nil }
    return (target, routes)
  }

  /// The work for a request; nil when it is not the hub's.
  package func work(for head: HTTPRequest) -> (@Sendable (HTTPTransfer) -> Void)? {
    guard let (target, routes) = routes(of: head) else { return nil }
    return { [self] transfer in
      do { try answer(routes, HubRequest(transfer, target, base: access.base(of: head))) } catch {
        transfer.answer(response(to: error))
      }
    }
  }

  /// Whether a request that has begun would still be admitted, be it the hub's or one that only reads.
  package func stillAdmits(_ head: HTTPRequest) -> Bool {
    var need = RegistryRights.Need.read
    if let (target, routes) = routes(of: head) {
      if passes.admits(target, to: routes[0], hasBegun: true) { return true }
      if routes.allSatisfy(\.writes) { need = .write }
    }
    do { _ = try access.caller(of: head, needing: need) } catch { return false }
    return true
  }

  private func answer(_ routes: [HubRoute], _ request: HubRequest) throws {
    var (route, request) = (routes[0], request)
    // The page asks for a token by itself.
    if case .model(let name, .page) = route { return try answer(.page, name, request) }
    if !passes.admits(request.target, to: route, hasBegun: false) {
      request.caller = try access.caller(of: request.head, needing: routes.allSatisfy(\.writes) ? .write : .read)
      if routes.count > 1, case .model(let name, _) = route, try !shelf.read({ try $0.has(name) }),
        case .model(let other, _) = routes[1], try shelf.read({ try $0.has(other) })
      {
        route = routes[1]
      }
      if route.writes { request.caller = try access.caller(of: request.head, needing: .write) }
      // The node would refuse it too, but only after the files have travelled.
      if route.writes, case .model(let name, _) = route, let text = request.caller?.grant.refusal(toWrite: name) {
        throw HubError(403, text)
      }
    }
    let (changes, intake) = (Changes(request, shelf, uploads), Intake(request, shelf, uploads, passes))
    switch route {
    case .model(let name, let action): try answer(action, name, request)
    case .models: try Facts(request, shelf).models()
    case .whoAmI: try request.answerWhoAmI()
    case .checkCard:
      _ = try request.body()
      request.answer(["errors": [], "warnings": []])
    case .create: try changes.create()
    case .delete: try changes.delete()
    case .move: try changes.move()
    case .largeFile(let hash): try intake.largeFile(hash)
    case .xorb(let session, let name): try forXet { try intake.xorb(name, of: session) }
    case .shard(let session): try forXet { try intake.shard(of: session) }
    case .unknown:
      // Xet asks for newer paths first, and goes on over the same connection.
      _ = try? request.body()
      throw HubError(404, "this server has no \(request.head.method) \(request.target.path); it serves models alone")
    }
  }

  private func answer(_ action: HubRoute.Action, _ name: String, _ request: HubRequest) throws {
    let (facts, download) = (Facts(request, shelf), Download(request, shelf))
    let (changes, intake) = (Changes(request, shelf, uploads), Intake(request, shelf, uploads, passes))
    switch action {
    case .information(let revision): try facts.information(name, revision)
    case .tree(let revision, let folder):
      request.answer(try shelf.listing(name, revision).tree(of: folder, isRecursive: request.isSet("recursive")))
    case .paths(let revision): try facts.paths(name, revision)
    case .refs: try facts.refs(name)
    case .commits(let revision): try facts.commits(name, revision)
    case .versions: try facts.versions(name)
    case .card(let revision): try download.card(name, revision)
    case .file(let revision, let path): try download.file(name, revision, path)
    case .link(let revision, let path): try download.link(name, revision, path, passes)
    case .manifest(let choice): try download.manifest(name, choice)
    case .blob(let digest): try download.blob(name, digest)
    // With any other answer, transformers may post the model's name and a token to a public service.
    case .discussions: throw HubError(403, "this server has no discussions and no pull requests")
    case .page:
      request.transfer.answer(
        HTTPResponse(.found, ["Location": "\(request.base)/#entry=\(RequestTarget.encode(name))"]))
    case .checkRight:
      try shelf.read { try $0.require(name) }
      request.answer([:])
    case .preupload(let branch): try intake.preupload(name, branch)
    case .offerFiles: try intake.offer(name)
    case .xetToken: try intake.beginXet(name)
    case .commit(let branch): try changes.commit(name, branch)
    case .makeTag(let revision): try changes.makeRef(request.json()["tag"]?.string ?? "", isTag: true, name, revision)
    case .makeBranch(let branch):
      try changes.makeRef(branch, isTag: false, name, request.json()["startingPoint"]?.string ?? ModelOperation.main)
    case .deleteRef(let ref, let isTag): try changes.deleteRef(ref, isTag: isTag, name)
    }
  }

  /// The client of Xet shows no message, and would go on trying for minutes after a status from 500 on.
  private func forXet(_ body: () throws -> Void) throws {
    do { try body() } catch let error as HubError {
      let text = error.text + (error.status == 507 ? "; until its commit, an upload by Xet takes twice its size" : "")
      shelf.settings.warn("an upload is refused: \(text)")
      throw HubError.bad(text)
    }
  }

  private func response(to error: any Error) -> HTTPResponse {
    switch error {
    case let error as HubError: return error.response()
    case let denial as Access.Denial:
      var response = HubError(denial.status.rawValue, denial.text).response()
      if denial.status == .unauthorized { response.fields["WWW-Authenticate"] = "Bearer realm=\"registry\"" }
      return response
    case let refusal as NodeClient.Refusal where refusal.code == .notAuthorized:
      return HubError(403, refusal.reason).response()
    case let refusal as NodeClient.Refusal where refusal.code == .noMajority:
      return HubError(503, refusal.reason).response()
    case LogError.blockNotAvailable: return HubError(503, "the node is still fetching the registry").response()
    default:
      let problem = shelf.settings.explain(error)
      if problem.status == 500, !(error is HTTPTransfer.Gone) { shelf.settings.warn(problem.text) }
      return problem.response()
    }
  }
}
