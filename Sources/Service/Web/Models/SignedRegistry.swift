import Autobase
import Basics
package import ByteCoding
import Corestore
import HubProtocol
import Hyperbee
import Hypercore
import HypercoreCrypto
package import Registry
package import RegistryClient
import RegistryNode
package import Transport
package import VerifiedReader

/// The registry as a majority has signed it: in the store, or read from nodes with a proof of each block.
package struct SignedRegistry {
  /// How long to wait for the signatures of what a node has already, which may be an acknowledged version.
  package static let patienceMilliseconds = TimeScale.scaled(UInt64(2_000))

  package let notes: VersionTable
  package let entries: RegistryView
  package let length: UInt64
  /// Whether the node has changes that are not signed.
  package let isBehind: Bool
  /// Looks up an entry in the node's unsigned state, without a proof.
  package let unsignedEntry: (String) throws -> Entry?

  private init(
    _ log: any ReadableLog, at length: UInt64, isBehind: Bool, unsignedEntry: @escaping (String) throws -> Entry?
  ) throws {
    let view = RegistryView(log)
    (entries, self.length) = (try view.at(length) ?? view, length)
    (notes, self.isBehind, self.unsignedEntry) = (VersionTable(entries.records.bee), isBehind, unsignedEntry)
  }

  /// - Parameters:
  ///   - key: the view key that the user expects.
  ///   - client: leads to the running node, to wait a moment for the signatures of what it has; nil not to wait.
  package init(_ member: StoreMember, view key: Fixed32? = nil, waitingWith client: (() throws -> NodeClient)?) throws {
    var signed = Checkout(key: Fixed32(), length: 0)
    let isBehind = try Self.awaitSignatures(at: client != nil && member.isRunning ? client : nil) {
      let found = try Self.lengths(at: member)
      signed = Checkout(key: found.key, length: found.lengths.signed)
      return found.lengths
    }
    // The store knows the keys that the view had before.
    if let key, key != signed.key, try !FormerViews.keys(of: member.node, limit: .max).contains(key) {
      throw ModelFailure.otherView(signed.key, place: "the store")
    }
    var log: any ReadableLog = try signed.length == 0 ? MemoryLog() : member.node.store.get(key: signed.key)
    if let core = log as? Hypercore, core.wholeLength < min(signed.length, core.length) {
      log = PartialView(core, in: member.directory)
    }
    try self.init(log, at: min(signed.length, log.length), isBehind: isBehind) { name in
      try member.current { try $0.view.get(name) }
    }
  }

  /// - Parameters:
  ///   - peers: others that may have a newer state than the node of `client`.
  ///   - key: the view key that the user expects.
  package init(_ client: NodeClient, beside peers: [PeerAddress], _ nodes: RemoteNodes, view key: Fixed32?) throws {
    var status = try client.status()
    var servers: [PeerAddress] { [client.server] + peers.filter { $0 != client.server } }
    if let key, key != status.viewKey {
      guard let old = try? nodes.view(key, at: servers, mayHaveEnded: true).manifest() else {
        throw ModelFailure.otherView(status.viewKey, place: client.place)
      }
      let registry = try RemoteRegistry(.formerView(old), .init(servers, nodes, awaitsSignatures: true))
      try self.init(registry, registry.find())
      return
    }
    var first: Status? = status
    let isBehind = try Self.awaitSignatures(at: { client }) {
      status = try first.take() ?? client.status()
      return (status.viewLength, status.signedLength)
    }
    let view =
      try status.signedLength == 0 && key == nil
      ? nil : nodes.view(key ?? status.viewKey, at: servers, mayHaveEnded: false)
    // A view that was open before may hear of its new head after the status.
    _ = view?.hasGrown(to: status.signedLength, within: Self.patienceMilliseconds)
    let log: any ReadableLog = view?.log() ?? MemoryLog()
    // A prologue proves nothing by itself: the node says how much of it a majority has confirmed.
    let isPrologue = isBehind && view?.manifest()?.start == log.length
    try self.init(log, at: isPrologue ? min(status.signedLength, log.length) : log.length, isBehind: isBehind) { name in
      try key != nil ? nil : EntryResult(decoding: client.call("get-entry", EntryName(name).encoded())).entry
    }
  }

  package init(_ registry: RemoteRegistry, _ found: RemoteRegistry.Found) throws {
    let log: any ReadableLog = try registry.view(of: found)?.log(at: found.view.length) ?? MemoryLog()
    try self.init(log, at: log.length, isBehind: found.isBehind) { _ in nil }
  }

  package init(_ proof: ProofFile) throws {
    try self.init(proof.log, at: proof.log.length, isBehind: false) { _ in nil }
  }

  package static func lengths(at member: StoreMember) throws -> (key: Fixed32, lengths: (all: UInt64, signed: UInt64)) {
    try member.current { node in
      let view = try node.base.view(RegistryView.name)
      return (view.key, (view.length, view.signedLength))
    }
  }

  /// Waits briefly until the node's view is signed. Returns true if it is still behind.
  package static func awaitSignatures(
    at client: (() throws -> NodeClient)?, _ lengths: () throws -> (all: UInt64, signed: UInt64)
  ) throws -> Bool {
    var now = try lengths()
    let (goal, end) = (now.all, TransportLoop.now + patienceMilliseconds)
    while now.signed < min(goal, now.all) {
      guard let client, case let asked = TransportLoop.now, asked < end else { return true }
      try? client().awaitSignatures(within: end - asked)
      now = try lengths()
      if now.signed < min(goal, now.all) { NodeClient.pause(since: asked) }
    }
    return false
  }

  package func has(_ name: String) throws -> Bool { try notes.has(name) || entries.get(name) != nil }

  /// Whether a name is free, or belongs to a mirror. A renamed mirror does not count: its name must not leak upstream.
  package func mayMirror(_ name: String) throws -> Bool {
    if let wasFetched = try wasFetched(as: name, keptAt: name) { return wasFetched }
    return try entries.get(name) == nil && [nil, name].contains(notes.name(like: name))
  }

  /// Whether the upstream knows a mirror by this name; nil for what is no mirror.
  package func wasFetched(as name: String, keptAt place: String) throws -> Bool? {
    try notes.source(of: place)?.hasSuffix("/" + HubName.path(of: name))
  }

  /// Whether this state has the model, or the finished version, that `NAME[@REVISION]` names.
  private func knows(_ text: String) throws -> Bool {
    let (name, revision) = try split(text)
    guard let revision else { return try has(name) }
    return try (try? presentID(of: name, revision)).flatMap { try notes.standing(name, $0) }?.isFinished == true
  }

  /// Lets a node catch up with all that is signed, before it says that a model or a version does not exist.
  ///
  /// - Parameter revision: if it looks like a version id, it probably exists, so this throws when no majority answers.
  ///   For other revisions, the node's own state is then used, as in other reads.
  /// - Returns: whether the node may know more now.
  package static func catchUp(for revision: some StringProtocol, at client: () throws -> NodeClient) throws -> Bool {
    do { _ = try client().freshStatus() } catch let refusal as NodeClient.Refusal where refusal.code?.kind != .temporary
    {
      return false
    } catch {
      if revision.utf8.count >= 5, revision.allSatisfy(\.isHexDigit) { throw error }
      return false
    }
    return true
  }

  /// Lets the node catch up if this state lacks `NAME[@REVISION]`. Returns whether to read again.
  package func catchUp(toKnow text: String, at client: () throws -> NodeClient) throws -> Bool {
    try !knows(text) && Self.catchUp(for: text.split(separator: "@").dropFirst().last ?? "", at: client)
  }

  /// The registry of a store, once its running node has fetched the blocks that a fast-forward has skipped, or has had some time.
  static func whole(
    at member: StoreMember, view key: Fixed32?, waitingWith client: @escaping () throws -> NodeClient
  ) throws -> SignedRegistry {
    try StoreMember.awaitingBlocks(in: member.directory, for: member.isRunning ? 5 * patienceMilliseconds : 0) {
      mayWait in
      let registry = try SignedRegistry(member, view: key, waitingWith: client)
      if mayWait, registry.notes.bee.log is PartialView {
        throw LogError.blockNotAvailable(index: 0, length: registry.length)
      }
      return registry
    }
  }

  /// The name and the revision in `NAME[@REVISION]`. Names may have an `@` themselves.
  package func split(_ text: String) throws -> (name: String, revision: String?) {
    guard let sign = text.utf8.lastIndex(of: UInt8(ascii: "@")), sign != text.startIndex, try !has(text),
      try has(String(text[..<sign])) || !isBehind || unsignedEntry(text) == nil
    else { return (text, nil) }
    return (String(text[..<sign]), String(text[text.utf8.index(after: sign)...]))
  }

  /// The version of a branch, a tag or an upstream commit. A ref of 12 or more digits yields to an id with that prefix.
  package func ref(_ name: String, _ revision: String) throws -> VersionID? {
    guard let found = try notes.ref(name, revision) else {
      guard let commit = VersionID(text: revision), try notes.standing(name, commit) == nil else { return nil }
      return try notes.ref(name, Mirror.branch(of: commit))?.id
    }
    // A proof that an earlier release has saved may lack the blocks that this reads.
    let id = found.isTag ? (try? notes.fullest(name, found.id)) ?? found.id : found.id
    return try revision.utf8.count >= 12 && revision.allSatisfy(\.isNumber)
      && !ids(of: name, beginning: revision).isEmpty ? nil : id
  }

  /// The version that a branch, a tag or the beginning of an id names.
  package func id(of name: String, _ revision: String) throws -> VersionID {
    if let id = try presentID(of: name, revision) { return id }
    let found = try ids(of: name, beginning: revision)
    if found.isEmpty, let address = findInTrash(name, revision) { throw ModelFailure.inTrash(address) }
    guard try notes.has(name) else { throw try noVersions(name) }
    throw found.isEmpty ? ModelFailure.noRevision(revision, of: name) : .ambiguousRevision(revision, of: name)
  }

  /// The same without a search in the trash; nil unless the revision names exactly one version.
  package func presentID(of name: String, _ revision: String) throws -> VersionID? {
    if let id = try ref(name, revision) { return id }
    let found = try ids(of: name, beginning: revision)
    return found.count == 1 ? found[0] : nil
  }

  package func version(_ name: String, _ id: VersionID) throws -> ModelVersion { try notes.requireVersion(name, id) }

  package func noVersions(_ name: String) throws -> ModelFailure {
    if try entries.get(name) != nil || unsignedEntry(name) != nil { return .noVersions(name) }
    return (try? notes.trash(of: name))?.isEmpty == false ? .inTrash(TrashAddress(name)) : .noModel(name)
  }

  func ids(of name: String, beginning text: String) throws -> [VersionID] {
    guard text.count >= 5, text.allSatisfy(\.isHexDigit) else { return [] }
    if let id = VersionID(text: text) { return try notes.standing(name, id) == nil ? [] : [id] }
    if text.count > 2 * VersionID.byteCount { return try notes.version(ofLongCommit: text, name).map { [$0] } ?? [] }
    func fits(_ id: VersionID) -> Bool { id.description.hasPrefix(text.lowercased()) }
    let own = try notes.standings(of: name).map(\.id).filter(fits)
    return try own.isEmpty ? notes.commits(of: name).filter { fits($0.commit) }.map(\.id) : own
  }

  package func history(of name: String) throws -> [(id: VersionID, time: UInt64, parent: VersionID?)] {
    try notes.history(of: name)
  }

  /// The size of the files that these versions have, and no other one of the name.
  package func byteCount(onlyOf ids: Set<VersionID>, _ name: String) throws -> UInt64 {
    var (going, staying) = ([Fixed32: UInt64](), Set<Fixed32>())
    for (id, _) in try notes.standings(of: name) {
      // An unreadable version can still be deleted.
      for file in (try? version(name, id))?.files ?? [] {
        if ids.contains(id) { going[file.hash] = file.byteCount } else { staying.insert(file.hash) }
      }
    }
    return going.reduce(0) { staying.contains($1.key) ? $0 : min($0 + $1.value, 1 << 62) }
  }

  package static func pinning(_ name: String) -> String {
    "`hc-drive pin \(SafeText.word(name))` publishes the entry's drive as a version"
  }
}
