import Autobase
import ByteCoding
import ModelToolKit
import Models
import Registry
import RegistryClient
import RegistryNode
import ToolKit
import Transport
import TransportToolKit
import VerifiedReader
import ViewToolKit

/// A model as readers get it.
struct FoundModel {
  struct Pinned {
    let id: VersionID
    let version: ModelVersion
    /// `NAME@ID`.
    let text: String
    /// Whether other members have said that they have all its files.
    let hasCopies: Bool
  }

  let name: String
  let drive: Fixed32
  /// Nil for an entry without versions.
  let pinned: Pinned?
  /// The nodes that were found by the key of the registry, and may have its drive.
  var nodes: [ServerArgument]?

  /// Says what a reader would not expect: that files are missing, or that nothing pins them.
  func warn() {
    if let version = pinned?.version, Mirror.isPart(version) {
      Messages.warning("this mirror is incomplete: not all files were fetched from the upstream (\(version.message))")
    }
    guard pinned == nil else { return }
    Messages.warning(
      "the model \(name) has no published version, so its files are not fixed: the "
        + "owner of the model's drive can change them at any time")
  }
}

/// Finds what `model:NAME[@REVISION]` names: in the registry of the store, or else in that of other nodes.
struct ModelLookup {
  private let text: String
  private let location: StoreLocation
  /// The nodes to ask, and the way to them.
  private let peers: PeerOptions?
  private let nodes: RemoteNodes?

  init(text: String, location: StoreLocation, peers: PeerOptions?, over nodes: RemoteNodes? = nil) throws {
    (self.text, self.location, self.peers, self.nodes) = (
      text, location, peers, try nodes ?? peers?.remoteNodes(as: location)
    )
  }

  private func remote(_ member: StoreMember?) throws -> RemoteRegistry? {
    try nodes.flatMap { try peers?.remote(member, over: $0) }
  }

  /// Finds the model in the registry or in a proof, or makes a proof.
  func find(_ options: ProofOptions? = nil) throws -> FoundModel {
    guard let peers, let nodes else { return try search() }
    if let path = options?.source { return try require(in: SignedRegistry(ProofFile(path: path, peers.registry))) }
    return try peers.asking(nodes) { nodes in
      let lookup = try ModelLookup(text: text, location: location, peers: peers, over: nodes)
      return try options?.target.map(lookup.prove) ?? lookup.search()
    }
  }

  private func search() throws -> FoundModel {
    let (member, asked) = (try StoreMember(location), peers.flatMap { $0.peers.isEmpty ? nil : $0 })
    if let remote = try remote(member) {
      var found = try remote.find()
      var registry = try SignedRegistry(remote, found)
      if let nodes, try registry.catchUp(toKnow: text, at: { try nodes.client(found.servers) }) {
        found = try remote.find()
        registry = try SignedRegistry(remote, found)
      }
      var model = try require(in: registry)
      model.nodes = found.servers.map { ServerArgument($0) }
      return model
    }
    guard let member else {
      if let asked, let nodes { return try ask(asked, over: nodes) }
      throw ToolError(
        .negative, "the store holds no registry in which to look up \(text)",
        hints: ["pass --store to use another store", "pass --peer KEY@ADDRESS to ask a node of the registry"])
    }
    if case let other = try member.current({ try $0.records.definition() }), !other.isRegistry {
      if let asked, let nodes { return try ask(asked, over: nodes) }
      throw noRegistry("the store holds the database \(other.name)")
    }
    let client = StoreClients(timeoutMilliseconds: 10_000).way(to: member)
    let access = RegistryAccess(.store(member, client: client), view: asked == nil ? peers?.view?.key : nil)
    let registry = try access.read(naming: text)
    let name = try registry.split(text).name
    // What a node that is not running has of versions can be of any age.
    let isOld = try !member.isRunning && registry.notes.has(name)
    if let asked, let nodes,
      try isOld || asked.view != nil || !registry.has(name) && registry.unsignedEntry(name) == nil
    {
      return try ask(asked, over: nodes)
    }
    if isOld {
      Messages.warning(
        "the model's branches may be out of date, because this store gets no updates while its node is not running")
    }
    let removed = (try? member.current { try $0.members().filter(\.member.isRemoved).map(\.key) }) ?? []
    return try require(in: registry, ignoring: removed + [member.node.localKey].compactMap(\.self))
  }

  private func prove(to path: String) throws -> FoundModel {
    let member = try StoreMember(location)
    let remote = try remote(member)
    guard
      let proof = try remote.map(ProofFile.init)
        ?? (peers?.peers.isEmpty == true ? member?.current(ProofFile.init) : nil)
    else {
      throw ToolError(.usage, "--save-proof requires either the store of a node or --base")
    }
    let model = try require(in: SignedRegistry(proof))
    // Whoever checks the proof may name the version by its id.
    if let pinned = model.pinned {
      _ = try ModelLookup(text: pinned.text, location: location, peers: nil).find(in: SignedRegistry(proof))
    }
    try proof.write(to: path)
    return model
  }

  /// - Parameter holders: nodes from which no files can be fetched, although the view may list them.
  private func require(in registry: SignedRegistry, ignoring holders: [Fixed32] = []) throws -> FoundModel {
    if let found = try find(in: registry, ignoring: holders) { return found }
    let name = try registry.split(text).name
    throw ToolError(.negative, "the registry has no entry \(name)", hint: ToolError.listingHint)
  }

  private func find(in registry: SignedRegistry, ignoring holders: [Fixed32] = []) throws -> FoundModel? {
    let (name, revision) = try registry.split(text)
    if try registry.notes.has(name) {
      registry.warnIfBehind()
      let isUnfinished = try revision == nil && registry.notes.refs(of: name).isEmpty
      if !isUnfinished {
        let id = try registry.id(of: name, revision ?? ModelOperation.main)
        let version = try registry.version(name, id)
        if revision ?? ModelOperation.main == ModelOperation.main { try registry.warnIfApart(name) }
        let pinned = FoundModel.Pinned(
          id: id, version: version, text: "\(name)@\(id.short)",
          hasCopies: try registry.notes.standing(name, id)?.holders.allSatisfy(holders.contains) == false)
        return FoundModel(name: name, drive: version.drive, pinned: pinned)
      }
    }
    let signed = try registry.entries.get(name)
    let unsigned = try registry.isBehind || signed == nil ? registry.unsignedEntry(name) : signed
    guard let entry = signed ?? unsigned else {
      // A proof has no blocks of the trash.
      if (try? registry.deletions(naming: text))?.isEmpty == false { throw ModelFailure.inTrash(TrashAddress(text)) }
      return nil
    }
    guard revision == nil else { throw try registry.noVersions(name) }
    if signed == nil {
      Messages.warning(
        "the entry \(name) is not yet signed by a majority of the indexers, so this answer relies on a single node")
    } else if unsigned?.driveKey != entry.driveKey {
      registry.warnIfBehind()
    }
    return FoundModel(name: name, drive: entry.driveKey, pinned: nil)
  }

  private func noRegistry(_ finding: String) -> ToolError {
    ToolError(
      .negative, "\(finding), which is not a registry, so it has no entry \(text)",
      hint: "specify the drive by its key, or pass --peer KEY@ADDRESS with a node of a registry")
  }

  private func ask(_ options: PeerOptions, over nodes: RemoteNodes) throws -> FoundModel {
    var (failure, answering) = (ToolError?.none, ServerArgument?.none)
    for (position, peer) in options.peers.enumerated() {
      do {
        let client = try nodes.client([peer.peer], persists: options.peers.count == 1)
        try checkKind(client)
        let others = options.peers[position...].map(\.peer)
        func read() throws -> SignedRegistry {
          try SignedRegistry(client, beside: others, nodes, view: options.view?.key)
        }
        var registry = try read()
        if try registry.catchUp(toKnow: text, at: { client }) { registry = try read() }
        if let found = try find(in: registry) { return found }
        answering = peer
      } catch let other where options.peers.count > 1 {
        guard
          other is ToolError || other is NodeClient.NoAnswer || other is Publication.Failure || other is ReadFailure
            || other is ModelFailure || other is NodeClient.Refusal,
          let error = (other as? any ToolErrorConvertible)?.toolError, error.status != .usage
        else { throw other }
        // A later peer that is down must not hide what an earlier one has said.
        failure = failure?.status == .negative ? failure : error
        Messages.warning(error.message)
      }
    }
    if let failure, answering == nil { throw failure }
    let dht = answering?.address == .dht && options.dht.isOnCommandLine ? " --dht NODES" : ""
    let server = SafeText.word(answering?.description ?? "KEY@ADDRESS")
    throw ToolError(
      .negative, "the registry has no entry \(text)",
      hint: "`rpc-call --server \(server)\(dht) list-entries` lists the entries")
  }

  /// Tells a node of a registry from other peers.
  private func checkKind(_ client: NodeClient) throws {
    do { _ = try client.call("get-entry", EntryName(text).encoded()) } catch let failure as NodeClient.Refusal
      where failure.code == .otherSchema
    {
      throw noRegistry("\(client.place) serves another database")
    } catch let failure as NodeClient.Refusal where failure.code == .notAuthorized {
      throw failure.toolError
    } catch  where client.connectionCount > 0 {
      throw ToolError(
        .temporary,
        "cannot look up the drive of \(text) at \(client.place): "
          + "\((error as? any ToolErrorConvertible)?.toolError.message ?? "\(error)")",
        hint: "check that --peer names a node of the registry (a server that runs `rpc-serve`)")
    }
  }
}
