import ByteCoding
package import HTTP
package import HubProtocol
import Hypercore
import JSON
import Models
import Registry
import RegistryCalls
import RegistryClient
package import RegistryHTTP
import RegistryNode

/// # ModelHub
///
/// Answers the clients of the Hugging Face Hub for the registry of a store (docs/reference/formats/hub.md,
/// docs/internals/adr/0034).
///
/// A request runs on a thread, unless the ``ResponseCache`` has its response. It reads the signed view and the files from the store, and changes the registry by
/// calling the node, as `hc-drive` does. So the node's loop never waits for it, and the node may run in stages.
package final class Hub: Sendable {
  package struct Settings: Sendable {
    package let directory: String
    /// The most disk space that unfinished uploads may take.
    package let uploadByteCount: UInt64
    package var upstream: UpstreamSettings?
    /// Maps an error of the store or of a node to an HTTP error.
    package var explain: @Sendable (any Error) -> HubError = { HubError(500, "\($0)") }
    /// Receives warnings for the operator, since clients hide most messages.
    package var warn: @Sendable (String) -> Void = { _ in }

    package init(directory: String, uploadByteCount: UInt64) {
      (self.directory, self.uploadByteCount) = (directory, uploadByteCount)
    }
  }

  private let access: Access
  private let readerPool: StoreReaderPool
  private let uploads: Uploads
  private let presignedURLs: PresignedURLs
  private let mirrors: Mirrors
  private let summaries: Summaries
  private let resumption: Resumption
  private let responses = ResponseCache()

  package init(_ settings: Settings, access: Access) {
    (self.access, presignedURLs) = (access, PresignedURLs(access))
    readerPool = StoreReaderPool(settings)
    uploads = Uploads(store: settings.directory, limit: settings.uploadByteCount) { [readerPool] in
      StoreSpace(of: settings.directory, trash: try? readerPool.ownAccess().trashByteCount())
    }
    mirrors = Mirrors(readerPool, uploads, access)
    (summaries, resumption) = (Summaries(readerPool, mirrors.kept), Resumption(readerPool))
  }

  /// Publishes what was fetched from the upstream. Call it while the node still answers.
  package func finish(within milliseconds: UInt64) { mirrors.finish(within: milliseconds) }

  package var mirrorFigures: MirrorFigures? { mirrors.figures }

  /// The routes that a request may mean; nil if the request is not for the hub.
  private func routes(of head: HTTPRequest) -> (RequestTarget, [HubRoute])? {
    guard let target = try? RequestTarget(head.target), case let path = access.ownPath(target.path).utf8,
      let segments = try? path.split(separator: UInt8(ascii: "/")).map({ try RequestTarget.decode($0) }),
      case let routes = HubRoute.meanings(
        head.method == "OPTIONS" ? head.fields["Access-Control-Request-Method"] ?? "" : head.method, segments,
        isVisit: head.fields["Accept"]?.hasPrefix("text/html") == true), !routes.isEmpty
    else { return nil }
    return (target, routes)
  }

  /// The response to a request that was answered before in the same state of the store, if its caller may read now.
  ///
  /// - Parameter stamp: brings the permissions up to date, and returns a number that changes with each commit to the store.
  package func cachedResponse(to head: HTTPRequest, stamp: () throws -> UInt64) -> CachedResponse? {
    guard ResponseCache.isPlain(head), let stamp = try? stamp(),
      let key = try? cacheKey(head, caller(of: head, needing: .read))
    else { return nil }
    return responses.response(for: key, at: stamp)
  }

  /// The hub admits limited tokens, since each of its routes asks ``HubRequest/maySee(_:)``.
  private func caller(of head: HTTPRequest, needing need: RegistryRights.Need) throws(Access.Denial) -> Access.Caller? {
    try access.caller(of: head, needing: need, isForHub: true)
  }

  private func cacheKey(_ head: HTTPRequest, _ caller: Access.Caller?) -> ResponseCache.Key {
    .init(
      target: ExactText(head.target), isHead: head.method == "HEAD", base: access.base(of: head),
      owner: caller?.grant.owner, readPrefixes: caller?.grant.readPrefixes?.map(ExactText.init))
  }

  /// The handler to run for a request; nil if the request is not for the hub.
  package func work(for head: HTTPRequest) -> (@Sendable (HTTPTransfer) -> Void)? {
    guard let (target, routes) = routes(of: head) else { return nil }
    return { [self] transfer in
      if let origin = access.allowedOrigin(of: head), !routes.allSatisfy(\.writes) {
        transfer.fields = [
          "Access-Control-Allow-Origin": origin, "Access-Control-Expose-Headers": "*", "Access-Control-Max-Age": "3600",
          "Access-Control-Allow-Headers": "Authorization, Content-Type, Range, If-Range, If-None-Match",
        ]
      }
      if !access.allowedOrigins.isEmpty { transfer.fields["Vary"] = "Origin" }
      let subjects = HubRequest.Subjects()
      var request = HubRequest(transfer, target, subjects, access)
      do {
        try answer(routes, &request)
      } catch {
        var told = readerPool.namingTrash(in: error, routes, for: request)
        if request.isLimited, let plain = readerPool.errorForLimitedToken(insteadOf: error) { told = plain }
        let response = refuse(head, routes, with: told, on: transfer)
        // The node writes its own refusals to the audit log.
        if routes.contains(where: \.writes), !(error is NodeClient.Refusal) {
          access.auditLine(refusing: head, with: response.status, names: subjects.names)?
            .leave(in: readerPool.settings.directory)
        }
        transfer.answer(response)
      }
    }
  }

  /// Whether a request in progress is still authorized. A request that is not for the hub is treated as a read.
  package func isStillAuthorized(_ head: HTTPRequest) -> Bool {
    do {
      guard let (target, routes) = routes(of: head) else {
        _ = try access.caller(of: head, needing: .read)
        return true
      }
      if presignedURLs.pass(in: target, for: routes, hasBegun: true) != nil { return true }
      _ = try caller(of: head, needing: routes.allSatisfy(\.writes) ? .write : .read)
      return true
    } catch { return false }
  }

  private func answer(_ routes: [HubRoute], _ request: inout HubRequest) throws {
    var route = routes[0]
    // A browser's CORS preflight request.
    if request.head.method == "OPTIONS" {
      guard request.transfer.fields["Access-Control-Allow-Origin"] != nil else {
        throw HubError(
          403,
          "cross-origin requests to the hub must be read-only, and must come from "
            + "an origin that `rpc-serve --http-origin` allows")
      }
      return request.transfer.answer(HTTPResponse(.noContent))
    }
    // A redirect to the web UI needs no token, since the web UI asks for one itself.
    if case .model(let name, let action) = route, routes.allSatisfy(\.isPage) {
      let mayRead = (try? { _ = try access.caller(of: request.head, needing: .read) }()) != nil
      return try answer(
        action, mayRead ? (try? readerPool.model(insteadOf: name, for: request)) ?? name : name, request)
    }
    if let pass = presignedURLs.pass(in: request.target, for: routes, hasBegun: false) {
      route = pass.route
      request.caller = pass.caller
    } else {
      request.caller = try caller(of: request.head, needing: routes.allSatisfy(\.writes) ? .write : .read)
      if ResponseCache.isPlain(request.head) {
        let (key, stamp) = (cacheKey(request.head, request.caller), responses.stamp)
        request.cache = { [responses] in responses.insert($0, for: key, readAfter: stamp) }
      }
      func exists(_ route: HubRoute) throws -> Bool {
        guard case .model(let name, _) = route else { return false }
        return try readerPool.read(name) {
          try $0.model(meantBy: name, owner: request.owner, followsMoves: true, among: request.maySee) != nil
        }
      }
      if routes.count > 1 { route = try routes.first(where: exists) ?? HubRoute.likeliest(of: routes) }
      if route.writes { request.caller = try caller(of: request.head, needing: .write) }
    }
    if let known = route.parameters,
      let other = request.target.parameters.first(where: {
        !known.contains($0.name) && !HubRequest.isOff($0.value)
      })
    {
      throw HubError.unsupported("the parameter \(other.name)")
    }
    if route.writes, request.head.method != "GET", request.head.fields["Idempotency-Key"] != nil {
      throw HubError.bad(
        "the hub API does not support Idempotency-Key; set parentCommit so "
          + "that a repeated commit is applied only once")
    }
    if route.needsFreshState { try readerPool.catchUp(for: request) }
    if route.looksUpRefs { try confirmRefs(for: &request) }
    let (changes, uploadHandler) = (
      CommitHandler(request, readerPool, uploads), UploadHandler(request, readerPool, uploads, presignedURLs)
    )
    let listHandler = RepoListHandler(request, readerPool, summaries)
    switch route {
    case .model(let name, let action) where ["GET", "HEAD"].contains(request.head.method) && !route.writes:
      do { try answer(action, name, request) } catch let error as HubError
        where error == .noModel(name) && !TrashItem.isPlace(name)
      {
        let found = try readerPool.model(insteadOf: name, for: request)
        // The model may have been created since the first attempt.
        guard found != name else { return try answer(action, name, request) }
        request.redirect(from: name, to: found, path: access.ownPath(request.target.path))
      }
    // Clients cannot send a body twice, so resolve the name here instead of redirecting.
    case .model(let name, let action):
      let found = Result { try readerPool.model(meantBy: name, for: request) }
      if route.writes, action != .duplicate, action != .offerCopies {
        try request.checkRight(toWrite: (try? found.get()) ?? name)
      }
      // A model that is unknown here may exist at the upstream.
      if case .paths = action { return try answer(action, (try? found.get()) ?? name, request) }
      try answer(action, found.get(), request)
    case .list(let hasDataSets): try listHandler.list(hasDataSets: hasDataSets)
    case .summaries: try listHandler.summariesByName()
    case .tags: try listHandler.tags()
    case .trash: try listHandler.trash()
    case .whoAmI: try request.answerWhoAmI()
    case .checkCard:
      _ = try request.body()
      request.answer(["errors": [], "warnings": []])
    case .create: try changes.create()
    case .delete: try changes.delete()
    case .move: try changes.move()
    case .undelete: try UndeleteHandler(request, readerPool).undelete()
    case .largeFile(let hash): try uploadHandler.largeFile(hash)
    case .xorb(let session, let name): try forXet { try uploadHandler.xorb(name, of: session) }
    case .shard(let session): try forXet { try uploadHandler.shard(of: session) }
    case .unknown:
      // Drain the body: Xet clients probe newer paths first, and then reuse the connection.
      _ = try? request.body()
      throw HubError(
        404,
        "this server does not support \(request.head.method) "
          + "\(request.target.path); it serves only models and data sets")
    }
  }

  /// Lets a majority confirm that the store has the newest branches and tags. Without one, the client gets what the store has
  /// and a warning: after an error, it would silently use its own cache.
  private func confirmRefs(for request: inout HubRequest) throws {
    guard try !readerPool.borrow({ try $0.current(\.isOnlyIndexer) }) else { return }
    // Others can move a ref without a commit to this store.
    request.cache = nil
    guard (try? readerPool.client().confirmState(awaitsWrites: false)) != true else { return }
    request.warn(
      "no majority of the nodes has confirmed this node's branches and tags, so it may serve a version that was withdrawn"
    )
  }

  private func answer(_ action: HubRoute.Action, _ name: String, _ request: HubRequest) throws {
    guard !TrashItem.isPlace(name) else { throw HubError.noModel(name) }
    // This comes before any handler, so that neither the registry nor an upstream is asked for a hidden name.
    guard request.maySee(name) || action.isSameForAllNames else { throw HubError.noModel(name) }
    let (infoHandler, download) = (
      RepoInfoHandler(request, readerPool, mirrors), DownloadHandler(request, readerPool, mirrors)
    )
    let (changes, uploadHandler) = (
      CommitHandler(request, readerPool, uploads), UploadHandler(request, readerPool, uploads, presignedURLs)
    )
    let refs = RefHandler(request, readerPool)
    switch action {
    case .information(let revision):
      try RepoListHandler(request, readerPool, summaries).information(
        name, mirrors.revision(name, revision, for: request, needing: request.isSet("blobs") ? .list : .paths))
    case .tree(let revision, let folder): try infoHandler.tree(name, revision, folder)
    case .paths(let revision): try infoHandler.paths(name, revision)
    case .refs: try infoHandler.refs(name)
    case .commits(let revision): try infoHandler.commits(name, revision)
    case .versions: try infoHandler.versions(name)
    case .changes(let revision): try infoHandler.changes(name, revision)
    case .card(let revision): try download.card(name, revision)
    case .file(let revision, let path): try download.file(name, revision, path, resumption)
    case .link(let revision, let path): try download.link(name, revision, path, presignedURLs)
    case .manifest(let choice): try download.manifest(name, choice)
    case .blob(let digest): try download.blob(name, digest)
    // With any other answer, transformers may post the model's name and a token to a public service.
    case .discussions: throw HubError(403, "this server does not support discussions or pull requests")
    case .page(let revision, let isCommit):
      let tab =
        revision.map { "&model.version=\(RequestTarget.encode($0))&model.tab=\(isCommit ? "commit" : "files")" } ?? ""
      request.transfer.answer(
        HTTPResponse(.found, ["Location": "\(request.base)/#entry=\(RequestTarget.encode(name))\(tab)"]))
    case .checkRight(let writes):
      do { try readerPool.read(name) { try $0.require(name) } } catch let error as HubError
        where !writes && error.isAboutAbsentModel
      {
        _ = try mirrors.revision(name, ModelOperation.main, for: request, needing: .paths)
      }
      request.answer([:])
    case .preupload(let branch): try uploadHandler.preupload(name, branch)
    case .offerFiles: try uploadHandler.offer(name)
    case .xetToken: try uploadHandler.beginXet(name)
    case .xetDownload:
      throw HubError(
        404,
        "this server does not support downloads by Xet, which the client tries because it has cached "
          + "Xet information from another hub; set HF_HUB_DISABLE_XET=1 for the client")
    case .commit(let branch): try changes.commit(name, branch)
    case .makeTag(let revision): try refs.makeTag(name, revision)
    case .makeBranch(let branch):
      try refs.makeBranch(branch, name) { try changes.publishEmpty(on: branch, name, check: $0) }
    case .describeRollback(let branch): try refs.describeRollback(branch, name)
    case .rollBack(let branch): try refs.rollBack(branch, name)
    case .duplicate: try changes.duplicate(name)
    case .offerCopies: try uploadHandler.offerCopies(from: name)
    case .deleteRef(let ref, let isTag): try refs.deleteRef(ref, isTag: isTag, name)
    case .squash(let branch): try changes.squash(name, branch)
    }
  }

  /// Logs the hub errors of `body` and turns them into 400. Xet clients show no message, and retry a 5xx for minutes.
  private func forXet(_ body: () throws -> Void) throws {
    do { try body() } catch let error as HubError {
      let text = error.text + (error.status == 507 ? "; " + UploadHandler.xetSpace : "")
      readerPool.settings.warn("refused an upload: \(text)")
      throw HubError.bad(text)
    }
  }

  /// The response to a request that has failed. Also sets the warning that the client prints.
  private func refuse(
    _ head: HTTPRequest, _ routes: [HubRoute], with error: any Error, on transfer: HTTPTransfer
  ) -> HTTPResponse {
    let refusal = hubError(for: error)
    var response = refusal.response()
    var token = HubError.TokenState.missing
    if refusal.status == 401 {
      if error is Access.Denial { response.fields["WWW-Authenticate"] = "Bearer realm=\"registry\"" }
      if let reason = access.lapse(of: head) {
        // `X-Error-Message` keeps the words that clients know. They print the body after it.
        (token, response.body) = (.lapsed(reason: reason), HubError(401, reason).response().body)
      } else if refusal.text == Access.Denial.unknownToken, head.fields["Authorization"] != nil {
        token = .unknown
      } else if (try? RequestTarget(head.target))?["pass"] != nil {
        token = .staleAddress
      }
    }
    let segments = head.target.prefix { $0 != "?" }.split(separator: "/")
    let namesRevision = segments.dropLast().contains { ["revision", "tree", "resolve", "raw"].contains($0) }
    if let text = refusal.warning(for: HubRoute.likeliest(of: routes), namesRevision: namesRevision, token: token) {
      transfer.warn(text, topicLength: 300)
    }
    return response
  }

  private func hubError(for error: any Error) -> HubError {
    switch error {
    case let error as HubError: error
    case let denial as Access.Denial: HubError(denial.status.rawValue, denial.text)
    case let refusal as NodeClient.Refusal where refusal.code == .notAuthorized: HubError(403, refusal.reason)
    case let refusal as NodeClient.Refusal where refusal.code == .noMajority: HubError(503, refusal.reason)
    case LogError.blockNotAvailable, ModelFailure.missingBlock: .stillFetching
    default: readerPool.problem(error)
    }
  }
}
