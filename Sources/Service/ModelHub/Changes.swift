import ByteCoding
import HTTP
import HubProtocol
import JSON
import Models
import Registry
import RegistryCalls
import RegistryNode

/// Changes models, branches and tags. Each answer comes when the change is signed, and for a commit when a majority has
/// its files.
struct Changes {
  private let request: HubRequest
  private let shelf: Shelf
  private let uploads: Uploads

  init(_ request: HubRequest, _ shelf: Shelf, _ uploads: Uploads) {
    (self.request, self.shelf, self.uploads) = (request, shelf, uploads)
  }

  // MARK: Models

  /// The body of a request about a model as a whole, and the name in it.
  private func model() throws -> (body: JSON, name: String) {
    let body = try request.json()
    guard body["type"]?.string ?? "model" == "model" else { throw HubError.bad("this server has models alone") }
    let name = body["name"]?.string ?? ""
    return (body, name.contains("/") ? name : "\(body["organization"]?.string ?? request.owner)/\(name)")
  }

  func create() throws {
    let (body, name) = try model()
    try HubName.check(new: name)
    guard body["private"] != true, body["visibility"]?.string ?? "public" == "public" else {
      throw HubError.bad("a model cannot be private: all who may read the registry may read it")
    }
    let exists = HubError(409, "there already is a model \(name)")
    func checkFree(_ registry: SignedRegistry) throws {
      if try registry.notes.ref(name, ModelOperation.main) != nil { throw exists }
      guard try registry.entries.get(name) != nil, try registry.notes.refs(of: name).isEmpty else { return }
      throw HubError.bad("an upload would replace the drive of the entry \(name); \(SignedRegistry.pinning(name))")
    }
    do {
      try shelf.read(checkFree)
      _ = try publish(name, on: ModelOperation.main, message: "Create the model") { _, registry in
        try checkFree(registry)
        return ([], [:])
      }
      request.answer(["url": .string(request.address(name)), "name": .string(name)])
    } catch let error as HubError where error == exists {
      request.transfer.answer(error.response(address: request.address(name)))
    }
  }

  func delete() throws {
    let name = try model().name
    try shelf.read { try $0.require(name) }
    try shelf.access(for: request.caller).deleteModel(name)
    request.answer([:])
  }

  func move() throws {
    let body = try model().body
    let (name, newName) = (body["fromRepo"]?.string ?? "", body["toRepo"]?.string ?? "")
    try HubName.check(new: newName)
    try change("the renaming") { registry in
      try registry.require(name)
      guard try !registry.has(newName) else { throw HubError(409, "there already is a model \(newName)") }
      return .renameModel(name: name, newName: newName)
    }
  }

  // MARK: Branches and tags

  func makeRef(_ ref: String, isTag: Bool, _ name: String, _ revision: String) throws {
    try ModelOperation.flaw(ofRef: ref).map { throw HubError.bad("the \($0)") }
    try change(ref, naming: revision) { registry in
      let id = try registry.resolve(name, revision)
      guard try registry.notes.ref(name, ref) == nil else { throw HubError(409, "\(name) has \(ref) already") }
      guard ref != ModelOperation.main || !isTag else { throw HubError.bad("main stays a branch") }
      return .moveRefs(name: name, [ModelOperation.Move(ref, isTag: isTag, from: nil, to: id)])
    }
  }

  func deleteRef(_ ref: String, isTag: Bool, _ name: String) throws {
    try change("the deletion of \(ref)") { registry in
      try registry.require(name)
      guard let present = try registry.notes.ref(name, ref), present.isTag == isTag else {
        throw HubError.noRevision("\(name) has no \(isTag ? "tag" : "branch") \(ref)")
      }
      guard ref != ModelOperation.main else { throw HubError.bad("main stays a branch") }
      return .moveRefs(name: name, [ModelOperation.Move(ref, from: present.id, to: nil)])
    }
  }

  private func change(
    _ text: String, naming revision: String = "", _ decide: (SignedRegistry) throws -> ModelOperation
  ) throws {
    let access = try shelf.access(for: request.caller)
    _ = try SignedRegistry.catchUp(for: revision, at: access.client)
    try access.retrying { registry -> Void? in
      let operation = try decide(registry)
      try request.transfer.checkWaiting()
      return try access.carryOut(operation, text) ? () : nil
    }
    request.answer([:])
  }

  // MARK: Commits

  /// The version after which a commit to a branch would come.
  static func head(
    of branch: String, _ name: String, _ registry: SignedRegistry, for request: HubRequest
  ) throws -> VersionID {
    guard !request.isSet("create_pr") else {
      throw HubError.bad("this server has no pull requests: commit to a branch")
    }
    let id = try registry.resolve(name, branch)
    guard try registry.notes.ref(name, branch)?.isTag == false else {
      throw HubError.bad("\(branch) is no branch, and only branches take commits")
    }
    return id
  }

  func commit(_ name: String, _ branch: String) throws {
    _ = try shelf.read { try Self.head(of: branch, name, $0, for: request) }
    var commit = Commit()
    func keep(_ bytes: [UInt8]) throws -> Fixed32 {
      try uploads.receive(UInt64(bytes.count), expected: nil) { try bytes.withUnsafeBytes($0) }
    }
    try request.transfer.read { try commit.read($0, keep: keep) }
    try commit.end(keep: keep)
    let sent = commit.hashes.reduce(into: [Fixed32: DriveUpdate.Source]()) { sources, hash in
      sources[hash] = uploads[.content(hash)].map { .upload($0) }
    }
    let id = try publish(name, on: branch, message: commit.message) { parent, registry in
      let head = try Self.head(of: branch, name, registry, for: request)
      guard let parent, "\(head)".hasPrefix(commit.parent ?? "") else {
        throw HubError(412, "another commit came first: \(branch) is at \(head)")
      }
      var sources = try shelf.find(commit.hashes.subtracting(sent.keys), in: name, registry, first: head).mapValues {
        DriveUpdate.Source.version($0, $1.version)
      }
      sources.merge(sent) { $1 }
      let files = try commit.apply(to: parent.version.files) { sources[$0]?.byteCount }
      for file in parent.version.files where sources[file.hash] == nil && file.kind != .link {
        sources[file.hash] = .version(file, parent.version)
      }
      return (files, sources)
    }
    uploads.release(commit.hashes)
    request.answer([
      "success": true, "commitOid": .string("\(id)"), "commitUrl": .string(request.address(name, "commit", "\(id)")),
    ])
  }

  /// - Parameter plan: gives the files for a parent. It is asked again when another commit has come first.
  private func publish(
    _ name: String, on branch: String, message: String,
    plan: (Publication.Named?, SignedRegistry) throws -> ([ModelVersion.File], [Fixed32: DriveUpdate.Source])
  ) throws -> VersionID {
    var options = Publication.Options()
    (options.branch, options.message, options.author) = (branch, message, request.caller?.grant.name ?? "")
    var publisher = try Publisher(name, options, shelf.access(for: request.caller))
    publisher.onWait = { [transfer = request.transfer] _ in try transfer.checkWaiting() }
    let update = try DriveUpdate(of: name, branch: branch, shelf, uploads)
    return try publisher.run { parent, registry in
      let (files, sources) = try plan(parent, registry)
      return try update.write(files, from: sources, parent: parent?.version)
    }.id
  }
}
