import Autobase
import HTTP
import HubProtocol
import Hypercore
import JSON
import Models
import Registry
import RegistryNode

/// Makes, moves and deletes branches and tags. Each answer comes when the change is signed.
struct RefHandler {
  private let request: HubRequest
  private let readerPool: StoreReaderPool

  init(_ request: HubRequest, _ readerPool: StoreReaderPool) { (self.request, self.readerPool) = (request, readerPool) }

  func makeTag(_ name: String, _ revision: String) throws {
    let body = try request.json(taking: ["tag", "message"])
    // Warn instead of refusing, since scripts that send a tag message have always worked.
    if body["message"]?.string?.isEmpty == false {
      request.warn("the tag's message is ignored, because this server does not store messages with tags")
    }
    let tag = body["tag"]?.string ?? ""
    try Self.check(ref: tag)
    try readerPool.change(tag, for: request) { registry in
      let id = try registry.resolve(name, revision)
      _ = try Self.replaced(tag, name, registry, mayExist: false)
      guard tag != ModelOperation.main else { throw HubError.bad("main is a branch, and cannot be a tag") }
      return .moveRefs(name: name, [ModelOperation.Move(tag, isTag: true, from: nil, to: id)])
    }
    request.answer([:])
  }

  /// - Parameter publishEmpty: makes a version without files on the branch, after it has run the given check.
  func makeBranch(
    _ branch: String, _ name: String, publishEmpty: (_ check: (SignedRegistry) throws -> Void) throws -> Void
  ) throws {
    let body = try request.json(taking: ["startingPoint", "emptyBranch", "overwrite", "parentCommit"])
    let (start, expected) = (body["startingPoint"]?.string, try Self.parentCommit(in: body))
    guard start == nil || body["emptyBranch"] != true else {
      throw HubError.bad("the fields startingPoint and emptyBranch cannot be combined")
    }
    try Self.check(ref: branch)
    func replaced(_ registry: SignedRegistry) throws -> VersionID? {
      let present = try Self.replaced(branch, name, registry, mayExist: body["overwrite"] == true)
      try Self.check(branch, at: present, expecting: expected)
      return present
    }
    guard body["emptyBranch"] == true else {
      return try move(branch, name) { registry in
        let id = try registry.resolve(name, start ?? ModelOperation.main)
        return (try replaced(registry), id)
      }
    }
    try publishEmpty { registry in
      try registry.require(name)
      _ = try replaced(registry)
    }
    request.answer([:])
  }

  /// Tells where a branch is, and where a rollback would move the branch.
  func describeRollback(_ branch: String, _ name: String) throws {
    let cut = try cutOfView()
    let (present, former) = try readerPool.read(name, branch) { try Self.rollback(branch, name, $0, cut) }
    answer(branch, at: present, previous: former)
  }

  /// Moves a branch back to the version that the branch named before.
  func rollBack(_ branch: String, _ name: String) throws {
    let expected = try Self.parentCommit(in: request.json(taking: ["parentCommit"]))
    let cut = try cutOfView()
    var first: (present: VersionID, former: VersionID)?
    try move(branch, name) { registry in
      // If another rollback comes between two attempts, the second attempt must not undo that rollback.
      let present = try registry.notes.ref(name, branch)?.id
      if present != nil { try Self.check(branch, at: present, expecting: first.map { "\($0.present)" } ?? expected) }
      let step = try Self.rollback(branch, name, registry, cut)
      first = step
      return (step.present, step.former)
    }
  }

  func deleteRef(_ ref: String, isTag: Bool, _ name: String) throws {
    try readerPool.change("the deletion of \(ref)", for: request) { registry in
      try registry.require(name)
      if !isTag { try Publication.check(name, isMirror: false, in: registry.notes) }
      guard let present = try registry.notes.ref(name, ref), present.isTag == isTag else {
        throw HubError.noRevision("\(name) has no \(isTag ? "tag" : "branch") \(ref)")
      }
      guard ref != ModelOperation.main else { throw HubError.bad("the branch main cannot be deleted") }
      return .moveRefs(name: name, [ModelOperation.Move(ref, from: present.id, to: nil)])
    }
    request.answer([:])
  }

  private func move(
    _ branch: String, _ name: String, _ decide: (SignedRegistry) throws -> (from: VersionID?, to: VersionID)
  ) throws {
    var decided: (from: VersionID?, to: VersionID)?
    try readerPool.change(branch, for: request) { registry in
      try Publication.check(name, isMirror: false, in: registry.notes)
      let (old, new) = try decide(registry)
      decided = (old, new)
      return .moveRefs(name: name, [ModelOperation.Move(branch, from: old, to: new)])
    }
    answer(branch, at: decided?.to, previous: decided?.from)
  }

  private func answer(_ branch: String, at id: VersionID?, previous: VersionID?) {
    func json(_ id: VersionID?) -> JSON { id.map { .string("\($0)") } ?? .null }
    request.answer(["branch": .string(branch), "commit": json(id), "previous": json(previous)])
  }

  private func cutOfView() throws -> Cut {
    try readerPool.borrow { member in try member.current { try $0.base.view(RegistryView.name).cut } }
  }

  private static func rollback(
    _ branch: String, _ name: String, _ registry: SignedRegistry, _ cut: Cut
  ) throws -> (present: VersionID, former: VersionID) {
    try registry.require(name)
    try Publication.check(name, isMirror: false, in: registry.notes)
    guard let present = try registry.notes.ref(name, branch), !present.isTag else {
      throw HubError.noRevision("\(name) has no branch \(branch)")
    }
    guard let former = try registry.notes.formerVersion(ofBranch: branch, of: name, cut: cut) else {
      throw HubError(
        409,
        "cannot roll back the branch \(branch), because this node does not know its previous "
          + "version; specify the version that the branch should point to")
    }
    guard try registry.notes.standing(name, former)?.isFinished == true else {
      let fate = registry.findInTrash(name, "\(former)") == nil ? "was deleted" : "is in the trash"
      throw HubError(
        409, "cannot roll back the branch \(branch), because its previous version \(former.short) \(fate)")
    }
    return (present.id, former)
  }

  private static func check(ref: String) throws {
    try ModelOperation.flaw(ofRef: ref).map { throw HubError.bad("the \($0)") }
  }

  /// The version of a ref that a request replaces; nil for a new ref. Throws if the ref must stay.
  private static func replaced(
    _ ref: String, _ name: String, _ registry: SignedRegistry, mayExist: Bool
  ) throws -> VersionID? {
    guard let present = try registry.notes.ref(name, ref) else { return nil }
    guard mayExist, !present.isTag else { throw HubError(409, "\(name) already has a branch or tag named \(ref)") }
    return present.id
  }

  /// The beginning of the id at which the caller has seen the branch, if the request has that condition.
  private static func parentCommit(in body: JSON) throws -> String? {
    guard let text = body["parentCommit"]?.string else { return nil }
    guard (5...40).contains(text.utf8.count), text.allSatisfy({ $0.isASCII && $0.isHexDigit }) else {
      throw HubError.bad("parentCommit must be a commit id of 5 to 40 hex digits")
    }
    return text.lowercased()
  }

  private static func check(_ branch: String, at present: VersionID?, expecting expected: String?) throws {
    guard let expected, present?.description.hasPrefix(expected) != true else { return }
    throw HubError(
      412,
      "the request was refused, because another change was made first: the branch "
        + "\(branch) is now \(present.map { "at \($0)" } ?? "deleted")")
  }
}
