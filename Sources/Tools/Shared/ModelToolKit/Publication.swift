import ByteCoding
import Corestore
import Glibc
import JSON
package import Registry
import RegistryNode
import StoreToolKit
package import ToolKit
import Transport
import TransportToolKit

/// Makes a state of a drive a version: the nodes hear of it, a majority fetches it, and only then does a branch name it.
///
/// If another publisher was first, the version is put again as the child of that one. No file travels twice for that.
package struct Publication {
  package typealias Named = (id: VersionID, version: ModelVersion)
  /// The version that the branch names now.
  package typealias Outcome = (id: VersionID, version: ModelVersion, isNew: Bool)

  package struct Options {
    package var (message, author, branch) = ("", "", ModelOperation.main)
    package var tags: [String] = []
    /// Called while the publication waits, with the bytes that have moved since. An error ends it, and it takes no effect.
    package var onWait: (UInt64) throws -> Void = { _ in }

    package init() {}
  }

  private let name: String
  private let options: Options
  private let access: RegistryAccess

  /// After this time, the publisher of an unfinished version is taken to have given up.
  private static let abandonedMilliseconds: UInt64 = 24 * 3_600_000

  /// Refuses what can be refused before any file is read.
  package init(_ name: String, _ options: Options, _ access: RegistryAccess) throws {
    (self.name, self.options, self.access) = (name, options, access)
    if let excess = name.isEmpty ? "name is empty" : RegistryMethod.excess("name", name) {
      throw ToolError(.usage, "the model's \(excess)")
    }
    let registry = try access.read()
    if try registry.split(name).revision != nil || name.hasPrefix("model:") && !registry.has(name) {
      throw ToolError(
        .usage, "\(name) is not a name for a new model",
        hint: "give the name alone; --tag and --branch name the version")
    }
    if try registry.notes.ref(name, options.branch)?.isTag == true { throw fixed(options.branch) }
    // A call that changes nothing shows whether this caller may write, and whether the node keeps files.
    do { _ = try access.link().call(NodeMethod.holdVersion.rawValue, [0]) } catch let failure as NodeLink.Failure
      where failure.code == .notYet
    {}
    _ = try access.link().submit(.moveRefs(name: name, []))
  }

  private func fixed(_ ref: String) -> ToolError {
    ToolError(
      .refused, "\(name) has \(ref) already, and a tag never moves",
      hint: "choose another name, or delete it first: `hc-drive tag --delete \(Remedy.word(name)) \(ref)`")
  }

  /// - Parameter make: gives the new version for its parent. The drive must have its files when it returns.
  package func run(_ make: (Named?, SignedRegistry) throws -> ModelVersion) throws -> Outcome {
    var tried: [Named] = []
    let result: Outcome = try access.retrying { registry in
      // The reply to an earlier attempt can have been lost.
      if let done = try tried.first(where: { try registry.notes.standing(name, $0.id)?.isFinished == true }) {
        return (done.id, done.version, true)
      }
      let head = try registry.notes.ref(name, options.branch)
      if head?.isTag == true { throw fixed(options.branch) }
      let parent = try (head ?? registry.notes.ref(name, ModelOperation.main)).map {
        ($0.id, try registry.version(name, $0.id))
      }
      var version = try make(parent, registry)
      if let (id, old) = parent, old.hasSameFiles(as: version),
        version.source == ModelVersion.published || old.drive == version.drive,
        try old.drive == version.drive || hasCopies(id, registry)
      {
        try awaitCopies(of: id, putting: nil)
        return try move(to: id, from: head, registry) ? (id, old, false) : nil
      }
      _ = try moves(to: nil, from: head, registry)
      (version.message, version.author) = (options.message, options.author)
      (version.parent, version.time) = (parent?.0, max(SystemClock.milliseconds(), (parent?.1.time ?? 0) + 1))
      let bytes = version.encoded()
      try Self.checkSize(bytes, name, fileCount: version.files.count)
      let id = VersionID(of: bytes)
      tried.append((id, version))
      try awaitCopies(of: id, putting: bytes)
      return try move(to: id, from: head, registry) ? (id, version, true) : nil
    }
    // The version is safe, whatever becomes of this.
    try? removeUnfinished(of: result.version.drive)
    return result
  }

  private static func checkSize(_ bytes: [UInt8], _ name: String, fileCount: Int) throws(ToolError) {
    try checkSize(ModelOperation.putVersion(name: name, version: bytes).encoded().count, fileCount: fileCount)
  }

  package static func checkSize(_ byteCount: Int, fileCount: Int) throws(ToolError) {
    guard byteCount > RegistryMethod.maximumWriteSize else { return }
    throw ToolError(
      .usage,
      "a version may take 1 MiB with the paths and hashes of its files, about 12,000; these \(fileCount) take more",
      hint: "leave some out with --exclude, or put them into an archive")
  }

  // MARK: Copies

  private func hasCopies(_ id: VersionID, _ registry: SignedRegistry) throws -> Bool {
    let holders = try access.holders()
    return try registry.notes.standing(name, id).map(holders.isShort) == false
  }

  /// Waits as long as something moves.
  private func awaitCopies(of id: VersionID, putting bytes: [UInt8]?) throws {
    let link = try access.link()
    let outcome = bytes == nil ? "nothing has changed" : "the version is on no branch, and will not take effect"
    var (last, time, connection, refusals) = (HoldReply?.none, TransportLoop.now, -1, 0)
    while true {
      var reply: HoldReply?
      do {
        // The node that has taken it may be gone with it.
        if let bytes, connection != link.connectionCount {
          _ = try link.submit(.putVersion(name: name, version: bytes))
        }
        connection = link.connectionCount
        reply = HoldReply(
          try JSON(parsing: link.call(NodeMethod.holdVersion.rawValue, Writer.bytes { $0.buffer(id.bytes) })))
      } catch let failure as NodeLink.Failure where failure.code == .notYet || failure.code == .catchingUp {
      } catch var error as ToolError {
        error.message += "; " + outcome
        throw error
      }
      try options.onWait((reply?.moved ?? 0) - min(reply?.moved ?? 0, last?.moved ?? 0))
      if let reply, reply.holders.count >= reply.needed { return }
      if reply != last { time = TransportLoop.now }
      last = reply
      if let obstacle = reply?.obstacle, refusals + 1 < link.servers.count {
        Messages.warning("\(link.place) cannot keep it: \(obstacle)")
        refusals += 1
        link.moveOn()
        continue
      }
      guard reply?.obstacle == nil, TransportLoop.now < time + link.timeoutMilliseconds else {
        throw shortage(reply, outcome, link)
      }
      usleep(10_000)
    }
  }

  private func shortage(_ reply: HoldReply?, _ outcome: String, _ link: NodeLink) -> ToolError {
    let again = "the same command goes on with what the nodes have"
    guard let reply else {
      return ToolError(
        .temporary, "\(name) waits for a majority of the indexers to sign: \(outcome)", hints: link.waits() + [again])
    }
    let causes =
      reply.obstacle.map { ["\(link.place) cannot keep it: \($0)"] }
      ?? ["a member keeps a copy if it runs with --drives and has room; its `registry-admin status` says more"]
    return ToolError(
      .temporary,
      "\(name) has \(reply.holders.count) of \(counted(reply.needed, "copy", "copies")), and waits for "
        + "\(reply.lacking.joined(separator: ", ")): \(outcome)", hints: causes + [again])
  }

  // MARK: Branches and tags

  /// - Parameter id: nil for a version that is not there yet.
  private func moves(
    to id: VersionID?, from head: ModelNotes.Ref?, _ registry: SignedRegistry
  ) throws -> [ModelOperation.Move] {
    var moves = head?.id == id ? [] : [ModelOperation.Move(options.branch, from: head?.id, to: id)]
    for tag in Set(options.tags).sorted() {
      let present = try registry.notes.ref(name, tag)
      guard present == nil || present?.id == id && present?.isTag == true else { throw fixed(tag) }
      if present == nil { moves.append(ModelOperation.Move(tag, isTag: true, from: nil, to: id)) }
    }
    return moves
  }

  private func move(to id: VersionID, from head: ModelNotes.Ref?, _ registry: SignedRegistry) throws -> Bool {
    let moves = try moves(to: id, from: head, registry)
    return try moves.isEmpty || access.link().carryOut(.moveRefs(name: name, moves), "\(name)@\(id.short)")
  }

  /// Deletes what this drive's earlier attempts have left, and what other publishers have given up.
  private func removeUnfinished(of drive: Fixed32) throws {
    let registry = try access.read()
    var ticket: [UInt8]?
    for (id, standing) in try registry.notes.standings(of: name) where !standing.isFinished {
      let version = try registry.version(name, id)
      let isOwn = version.drive == drive && version.source == ModelVersion.published
      guard isOwn || version.time + Self.abandonedMilliseconds < SystemClock.milliseconds() else { continue }
      ticket = try access.link().submit(.deleteVersion(name: name, id))
    }
    if let ticket { _ = try access.link().call("outcome", ticket) }
  }
}
