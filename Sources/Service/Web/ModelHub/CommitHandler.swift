import ByteCoding
import HTTP
import HubProtocol
import Hyperdrive
import JSON
import Models
import Registry
import RegistryCalls
import RegistryNode
import Upstream

/// Changes models, and makes their versions. Each answer comes when the change is signed, and for a commit when a majority has
/// its files.
struct CommitHandler {
  private let request: HubRequest
  private let readerPool: StoreReaderPool
  private let uploads: Uploads

  init(_ request: HubRequest, _ readerPool: StoreReaderPool, _ uploads: Uploads) {
    (self.request, self.readerPool, self.uploads) = (request, readerPool, uploads)
  }

  // MARK: Models

  func create() throws {
    let (body, name) = try request.model(taking: ["private", "visibility", "files"])
    try create(name, body) {
      let commit = try Commit(creating: body["files"]?.array ?? [], keep: keep)
      let sources = sent(for: commit)
      defer { uploads.release(commit.hashes, of: request.sender) }
      return (commit.message, try plan(commit, of: name, on: nil, sources))
    }
  }

  /// Makes a model with the files that `main` of another one has.
  func duplicate(_ source: String) throws {
    let body = try request.json(taking: ["repository", "private", "visibility"])
    let name = try HubName.name(of: body["repository"]?.string ?? "", type: HubName.isDataSet(source) ? "dataset" : nil)
    try create(name, body) {
      let listing = try readerPool.listing(source, ModelOperation.main)
      let list = try readerPool.now { try $0.notes.isMirror(source) } ? Mirror.list(in: listing.version) : nil
      guard list == nil || !Mirror.isPart(listing.version) else {
        let snapshot = try KeptCommits(readerPool).snapshot(in: listing.version)
        if let obstacle = snapshot?.list.files.lazy.compactMap(ContentCheck.obstacle(toChecking:)).first,
          case .unsupported(let reason) = obstacle
        {
          throw HubError(501, "cannot copy all files of \(source): \(reason)")
        }
        if let file = snapshot?.unstorableFiles.first {
          throw HubError.bad("cannot copy all files of \(source): the path \(file.path) is not allowed in a version")
        }
        throw HubError.bad(
          "cannot copy \(source), because only some of its files are mirrored; `hc-drive mirror` fetches the rest")
      }
      let files = listing.version.files.filter { $0 != list }
      let offered = files.map { (path: $0.path, source: DriveUpdate.Source.version($0, listing.version)) }
      let secrets = try secrets(
        among: offered, of: name, gitIgnore: offered.last { $0.path == GitIgnore.fileName }?.source)
      secrets.tell(request, earlier: [], log: readerPool.settings.warn)
      let paths = Set(secrets.paths.map { ExactText($0) })
      return (
        "Copy \(source)@\(listing.id.short)",
        Plan(files.filter { !paths.contains(ExactText($0.path)) }, [:], listing.version)
      )
    }
  }

  private func create(_ name: String, _ body: JSON, _ first: () throws -> (message: String, Plan)) throws {
    let visibility = body["visibility"]?.string ?? (body["private"] == true ? "private" : "public")
    guard visibility == "public" || visibility == "private" && request.isPrivate else {
      throw HubError.bad(
        "a model can be private only if the whole registry is private; "
          + "`registry-admin privacy private` makes the registry private")
    }
    guard body["private"] != true || visibility == "private" else {
      throw HubError.bad("the parameters \"private\" and \"visibility\" contradict each other")
    }
    if visibility == "private" {
      request.warn(meaningOfPrivate(for: name))
    } else if request.isPrivate, body["visibility"] == "public" {
      request.warn("the model will not be public, because all models of this registry are private")
    }
    struct Exists: Error { let name: String }
    func checkFree(_ registry: SignedRegistry) throws {
      guard let found = try registry.model(meantBy: name, owner: nil, followsMoves: false, among: request.maySee) else {
        return
      }
      if try registry.notes.ref(found, ModelOperation.main) != nil { throw Exists(name: found) }
      guard try registry.entries.get(name) != nil, try registry.notes.refs(of: name).isEmpty else { return }
      throw HubError.bad(
        "cannot upload to \(name): the upload would replace the entry's drive, whose files "
          + "are not saved in any version; \(SignedRegistry.pinning(name))")
    }
    do {
      // Clients call create before each upload, so an existing model must get 409 even if its name is now reserved.
      if HubName.isValid(name), HubName.owner(of: name) != nil { try readerPool.read(name, "", checkFree) }
      try HubName.check(new: name)
      try request.checkRight(toWrite: name)
      let (message, plan) = try first()
      try readerPool.reserving(name) {
        _ = try publish(name, on: ModelOperation.main, message: message) { _, registry in
          try checkFree(registry)
          return plan
        }
      }
      request.answer([
        "url": .string(request.address(HubName.path(of: name))), "name": .string(HubName.id(of: name)),
        "id": Summaries.number(of: name),
      ])
    } catch let exists as Exists {
      let error = HubError(409, "the \(HubName.noun(for: name)) \(HubName.id(of: exists.name)) already exists")
      request.transfer.answer(error.response(address: request.address(HubName.path(of: exists.name))))
    }
  }

  /// Who can read a model that its uploader calls private. No holder is named, since teams do not learn of each other.
  private func meaningOfPrivate(for name: String) -> String {
    guard request.permits().hasLimitedTokens else {
      return
        "privacy applies to the registry as a whole: every member, and everyone with a token or key for the "
        + "registry, can read every model. Limiting a token to a name prefix restricts only its writes"
    }
    return
      "this private model can still be read by every member, every authorized key, every unlimited "
      + "token, and every token that is limited to a prefix of the name \(name)"
  }

  // `delete` and `move` do not follow renames: a cleanup script would hit a model that was moved out of its way.

  func delete() throws {
    try readerPool.access(for: request.caller).deleteModel(
      readerPool.model(meantBy: request.model(taking: []).name, for: request, followsMoves: false))
    request.answer([:])
  }

  func move() throws {
    let body = try request.model(taking: ["fromRepo", "toRepo"]).body
    func named(_ member: String) throws -> String {
      try HubName.name(of: body[member]?.string ?? "", type: body["type"]?.string)
    }
    let newName = try named("toRepo")
    try HubName.check(new: newName)
    let name = try readerPool.model(meantBy: named("fromRepo"), for: request, followsMoves: false)
    try readerPool.change("the renaming", for: request) { registry in
      try registry.require(name)
      if let other = try registry.model(meantBy: newName, owner: nil, followsMoves: false, among: request.maySee),
        other == newName || other != name
      {
        throw HubError(
          409,
          "cannot rename \(HubName.id(of: name)), because the "
            + "\(HubName.noun(for: other)) \(HubName.id(of: other)) already exists")
      }
      return .renameModel(name: name, newName: newName)
    }
    request.answer([:])
  }

  // MARK: Commits

  /// The head of a branch, which becomes the parent of the next commit. Throws if the branch takes no commits.
  static func head(
    of branch: String, _ name: String, _ registry: SignedRegistry, for request: HubRequest
  ) throws -> VersionID {
    guard !request.isSet("create_pr") else {
      throw HubError.bad("this server does not support pull requests; commit to a branch instead")
    }
    try Publication.check(name, isMirror: false, in: registry.notes)
    let id = try registry.resolve(name, branch)
    guard try registry.notes.ref(name, branch)?.isTag == false else {
      throw HubError.bad("cannot commit to \(branch), because it is not a branch")
    }
    return id
  }

  private func keep(_ bytes: [UInt8]) throws -> Fixed32 {
    try uploads.receive(UInt64(bytes.count), expected: nil, from: request.sender) { try bytes.withUnsafeBytes($0) }
  }

  private func sent(for commit: Commit) -> [Fixed32: DriveUpdate.Source] {
    commit.hashes.reduce(into: [:]) { sources, hash in
      sources[hash] = uploads[.content(hash, request.sender)].map { .upload($0) }
    }
  }

  func commit(_ name: String, _ branch: String) throws {
    _ = try readerPool.read(name, branch) { try Self.head(of: branch, name, $0, for: request) }
    var commit = Commit()
    try request.transfer.read { try commit.read($0, keep: keep) }
    try commit.end(keep: keep)
    let sent = sent(for: commit)
    let id = try publish(name, on: branch, message: commit.message) { parent, registry in
      let head = try Self.head(of: branch, name, registry, for: request)
      guard let parent, "\(head)".hasPrefix(commit.parent ?? "") else {
        throw HubError(
          412, "the commit was refused, because another commit was made first: the branch \(branch) is now at \(head)")
      }
      var sources = sent
      let unsent = commit.hashes.subtracting(sent.keys)
      for (source, hashes) in Dictionary(grouping: unsent, by: { uploads.source(of: $0, for: request.sender) }) {
        var found =
          try source.flatMap { try registry.has($0) ? readerPool.find(Set(hashes), in: $0, registry) : nil } ?? [:]
        found.merge(try readerPool.find(Set(hashes).subtracting(found.keys), in: name, registry, first: head)) { $1 }
        sources.merge(found.mapValues { .version($0, $1.version) }) { $1 }
      }
      return try plan(commit, of: name, on: parent.version, sources)
    }
    uploads.release(commit.hashes, of: request.sender)
    uploads.endSessions(of: name)
    request.answer([
      "success": true, "commitOid": .string("\(id)"),
      "commitUrl": .string(request.address(HubName.path(of: name), "commit", "\(id)")),
    ])
  }

  /// The files after a commit, without the secrets that the commit brings. A client need not ask `preupload` first, and
  /// sends only the first bytes of each file there.
  private func plan(
    _ commit: Commit, of name: String, on parent: ModelVersion?, _ sources: [Fixed32: DriveUpdate.Source]
  ) throws -> Plan {
    let earlier = parent?.files ?? []
    let offered = commit.additions.compactMap { path, hash in sources[hash].map { (path: path, source: $0) } }
    var gitIgnore = offered.last { $0.path == GitIgnore.fileName }?.source
    if gitIgnore == nil, let parent, !commit.deletes(GitIgnore.fileName) {
      gitIgnore = earlier.first { $0.path == GitIgnore.fileName }.map { .version($0, parent) }
    }
    let secrets = try secrets(among: offered, of: name, gitIgnore: gitIgnore)
    let rest = commit.without(secrets.paths)
    if rest.isEmpty, let text = secrets.warning(earlier: earlier) {
      throw HubError.bad("nothing was committed: all files were \(text)")
    }
    for (path, source) in offered {
      guard case .upload(let item) = source, try LFSPointer.isOne(byteCount: source.byteCount, item.bytes(atMost:))
      else { continue }
      throw HubError.bad("nothing was committed: \(path) is a git-lfs pointer, not the real file; \(LFSPointer.remedy)")
    }
    let files = try rest.apply(to: earlier) { sources[$0]?.byteCount }
    secrets.tell(request, earlier: files, log: readerPool.settings.warn)
    return Plan(files, sources, parent)
  }

  private func secrets(
    among files: [(path: String, source: DriveUpdate.Source)], of name: String, gitIgnore: DriveUpdate.Source?
  ) throws -> LeftOutSecrets {
    var readers: [ModelVersion.Pin: VersionFiles] = [:]
    func bytes(_ source: DriveUpdate.Source, atMost limit: Int = .max) throws -> [UInt8] {
      switch source {
      case .upload(let item): return try item.bytes(atMost: limit)
      case .version(let file, let version):
        let reader = readers[version.list] ?? VersionFiles(version, readerPool)
        readers[version.list] = reader
        return try file.kind == .link ? [] : reader.bytes(of: file)
      }
    }
    func start(of source: DriveUpdate.Source, _ limit: Int) throws -> (byteCount: UInt64, bytes: [UInt8])? {
      // A large file of an existing version may be only at a peer, or at the upstream hub.
      if case .version = source, source.byteCount > KnownSecret.maximumByteCount { return nil }
      return try source.byteCount == 0 ? nil : (source.byteCount, bytes(source, atMost: limit))
    }
    let shown = try files.compactMap { path, source in
      try StoredData.folder(shownBy: PathPattern.names(path)) { try start(of: source, $0) }
    }
    let dataFolders = uploads.dataFolders.all(adding: shown, in: name, from: request.sender)
    func secrets(_ filter: PublicationFilter) throws -> LeftOutSecrets {
      var (secrets, filter) = (LeftOutSecrets(of: name), filter)
      filter.isDataFolder = dataFolders.contains
      for (path, source) in files {
        _ = try secrets.leavesOut(path, filter) { try start(of: source, $0) }
      }
      return secrets
    }
    // Most commits have no secret, and so need no `.gitignore`, which may have to come from a peer.
    let suspects = try secrets(PublicationFilter())
    guard let gitIgnore, !suspects.paths.isEmpty else { return suspects }
    return try secrets(LeftOutSecrets.filter(byteCount: gitIgnore.byteCount) { try bytes(gitIgnore) })
  }

  /// Makes a version without files and without a parent on a branch, if `check` throws no error.
  func publishEmpty(on branch: String, _ name: String, check: (SignedRegistry) throws -> Void) throws {
    _ = try publish(name, on: branch, message: "Create the branch", hasParent: false) { _, registry in
      try check(registry)
      return Plan([], [:], nil)
    }
  }

  /// Moves the earlier versions of a branch to the trash, unless a ref names them or another branch contains them. The head
  /// keeps its id, which deployments may have pinned.
  func squash(_ name: String, _ branch: String) throws {
    if try request.json(taking: ["message"])["message"]?.string?.hasPrefix("Super-squash branch") == false {
      request.warn(
        "the commit message in the request is ignored: a squashed branch keeps "
          + "its newest commit unchanged, including the message")
    }
    let access = try readerPool.access(for: request.caller)
    let registry = try access.read()
    let head = try Self.head(of: branch, name, registry, for: request)
    var line = Ancestry(of: name)
    let refs = try registry.notes.refs(of: name)
    let others = refs.filter { !$0.isTag && !$0.name.isExactly(branch) }
    let shared = Set(try others.flatMap { try line.all(from: $0.id, isCertain: true, registry) })
    let named = Set(refs.map(\.id))
    let unnamed = try line.all(from: head, isCertain: true, registry).filter { !named.contains($0) }
    if unnamed.contains(where: shared.contains) {
      request.warn(
        "squashing kept the old versions that also belong to another branch; `hc-drive prune` deletes old versions")
    }
    _ = try access.prune(name, unnamed.filter { !shared.contains($0) }.reversed(), usesTrash: true)
    request.answer([:])
  }

  /// The files of a new version, the sources of their contents, and the version that supplies all other contents.
  private typealias Plan = (files: [ModelVersion.File], sources: [Fixed32: DriveUpdate.Source], rest: ModelVersion?)

  /// - Parameter plan: gives the files for a parent. It is asked again when another commit has come first.
  private func publish(
    _ name: String, on branch: String, message: String, hasParent: Bool = true,
    plan: (Publication.Named?, SignedRegistry) throws -> Plan
  ) throws -> VersionID {
    var options = Publication.Options()
    (options.branch, options.message, options.author) = (branch, message, request.caller?.grant.name ?? "")
    options.hasParent = hasParent
    var publisher = try Publisher(name, options, readerPool.access(for: request.caller))
    publisher.onWait = { [transfer = request.transfer] _ in try transfer.checkWaiting() }
    let update = try DriveUpdate(of: name, branch: branch, readerPool, uploads)
    return try publisher.run { parent, registry in
      let (files, sources, rest) = try plan(parent, registry)
      return try update.write(files, from: sources, or: rest)
    }.id
  }
}
