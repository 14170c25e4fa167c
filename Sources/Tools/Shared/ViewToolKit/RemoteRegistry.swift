package import Autobase
package import ByteCoding
package import Hypercore
import HypercoreCrypto
import Registry
import RegistryClient
import RegistryNode
import ToolKit
import Transport
package import TransportToolKit

/// A registry as a reader finds it by a key alone: the newest state that nodes prove, and its view (docs/formats/chain.md).
package final class RemoteRegistry {
  /// How the user has named the registry.
  package enum Name {
    /// - Parameter checkpoint: a system core to trust in place of the founder, and of what was seen before.
    case base(Fixed32, checkpoint: Fixed32?)
    case formerView(Manifest)
  }

  package struct Options {
    /// When there are none, the nodes that announce the key in the DHT.
    package var servers: [ServerArgument]
    package let nodes: RemoteNodes
    /// Whether an older state will do, since the user reads at a given length.
    package var isPast = false
    /// Whether to wait a moment for the signatures of what the nodes have.
    package let awaitsSignatures: Bool

    package init(_ servers: [ServerArgument], _ nodes: RemoteNodes, awaitsSignatures: Bool = false) {
      (self.servers, self.nodes, self.awaitsSignatures) = (servers, nodes, awaitsSignatures)
    }
  }

  /// What the nodes have proved.
  package struct Found {
    package let state: SignedState
    package let view: Checkout
    /// The nodes that have that view, or may have it.
    package let servers: [ServerArgument]
    /// Those that have proved to be indexers, and those that make no proofs.
    package let (indexers, unproven): ([ServerArgument], [ServerArgument])
    /// Whether a node has changes that were not signed in time.
    package fileprivate(set) var isBehind = false
    fileprivate let links: [Link]
    /// The node with the longest view, signed or not.
    fileprivate let leader: (server: ServerArgument, length: UInt64)?
  }

  /// How long nodes may lag behind each other.
  private static let patienceMilliseconds = TimeScale.scaled(UInt64(2_000))

  private let name: Name
  private let options: Options
  private var informants: Informants?
  private var viewKey: Fixed32?
  private var seen: SeenState?
  /// Whether a node has proved or offered a state, so that it may have a better one in a moment.
  private var isAnswered = false
  private var hasWarned = false

  package init(_ name: Name, _ options: Options) throws {
    (self.name, self.options) = (name, options)
    _ = try options.nodes.connections(to: options.servers)
    if case .base(_, _?) = name { return }
    seen = try SeenState.read(key)
  }

  /// The next reading looks for nodes anew.
  package func disconnect() {
    informants = nil
    options.nodes.disconnect()
  }

  private var key: Fixed32 {
    switch name {
    case .base(let key, _): key
    case .formerView(let manifest): manifest.key
    }
  }

  private var anchor: Anchor {
    switch name {
    case .base(let key, let checkpoint): return checkpoint.map(Anchor.checkpoint) ?? .base(key)
    case .formerView(var manifest):
      // Its start is a length of the view, which says nothing about system cores.
      manifest.prologue = nil
      return .core(manifest)
    }
  }

  // MARK: The state

  /// Asks the nodes, until they have a state that is no older than the one that was read before.
  package func find() throws -> Found {
    let end = TransportLoop.now + Self.patienceMilliseconds
    var goal = UInt64.max
    while true {
      let asked = TransportLoop.now
      let isLast = asked >= end
      do {
        var found = try ask()
        isAnswered = true
        goal = min(goal, options.awaitsSignatures ? found.leader?.length ?? 0 : 0)
        found.isBehind = found.view.length < goal
        if let seen, !options.isPast, seen.view == found.view.key, seen.length > found.view.length {
          throw seen.refusal(key, found: "\(found.view.length) blocks of the view, not \(seen.length)")
        }
        guard found.isBehind, !isLast, let leader = found.leader else { return found }
        try NodeClient([leader.server.peer], over: options.nodes.connections())
          .awaitSignatures(within: end - min(end, TransportLoop.now))
      } catch let error as ToolError where error.status == .temporary && informants != nil && isAnswered && !isLast {}
      // No call waits until a node has caught up.
      NodeClient.pause(since: asked, milliseconds: 20)
    }
  }

  private func connected() throws -> Informants {
    if let informants { return informants }
    var servers = options.servers
    if servers.isEmpty {
      let topic = if case .formerView = name { FormerViews.signpost(of: key) } else { key }
      servers = try options.nodes.announcers(of: topic)
      guard !servers.isEmpty else { throw ToolError.notAnnounced(key, option: "--peer") }
    }
    let new = try Informants(servers, over: options.nodes.connections())
    informants = new
    return new
  }

  private func ask() throws -> Found {
    let nodes = try connected()
    let answers: [Informants.Answer]
    do { answers = try nodes.ask() } catch {
      // The lines stay: a view may be read over them all the same.
      informants = nil
      throw error
    }
    isAnswered = answers.contains { $0.reply != nil }
    let links = answers.flatMap { $0.reply?.offer.checkedLinks ?? [] }
    let offered = answers.map { $0.reply.flatMap { try? Excerpt(decoding: $0.offer.state) }.flatMap(SignedState.init) }
    let (states, start) = (offered.compactMap(\.self), options.isPast ? anchor : seen?.core.map(Anchor.core) ?? anchor)
    let namedView = if case .formerView = name { key } else { Fixed32?.none }
    var isUnsure = false
    func best(_ logs: inout WriterLogs?) throws -> (result: SignedState?, isFinal: Bool) {
      let trail = try start.trail(links, states.map(\.head), &logs)
      // A node that says where it is also serves the cores that it has left. The view itself is no system core, and its
      // reader needs the one channel that a line has for it.
      let heads =
        states.isEmpty
        ? try trail.ends.filter { $0.key != namedView }.compactMap { try logs?.head(of: $0.key) }.compactMap(
          SignedState.init) : states
      let best = heads.filter { trail[$0.head.key] != nil }.max { $1.isLater(than: $0) }
      let signers = best?.head.manifest.signerLogs ?? []
      isUnsure = states.isEmpty && 2 * signers.count { logs?.missing[$0] == nil } <= signers.count
      return (best, best != nil && !states.isEmpty)
    }
    var none: WriterLogs?
    guard let state = try best(&none).result ?? nodes.read(best) else { throw try unproven(states, links) }
    if case .base(let key, _?) = name, !state.isOf(key) {
      throw ToolError(.integrity, "the core of --system belongs to another registry than \(KeyIdentifier.encode(key))")
    }
    if isUnsure, !exchange(&hasWarned, with: true) {
      Messages.warning("the nodes lack the logs of most indexers: if these have changed, the state is old")
    }
    guard state.info.views.count <= 1 else {
      throw ToolError(
        .usage,
        "the base has several views: " + state.info.views.map { KeyIdentifier.encode($0.key) }.joined(separator: " "),
        hint: "--view KEY names one")
    }
    let peers = zip(answers, offered).filter { $1 == nil || $1?.head.key == state.head.key }.map(\.0)
    return Found(
      state: state,
      view: state.info.views.first ?? Checkout(key: state.keyOfEmptyView(RegistryView.name, in: key), length: 0),
      servers: peers.map(\.server),
      indexers: answers.filter { $0.reply?.isOfSigner(of: state.head.manifest, server: $0.server.key) == true }.map(
        \.server),
      unproven: answers.filter { $0.reply == nil }.map(\.server), links: links,
      leader: peers.map { ($0.server, $0.reply?.viewLength ?? 0) }.max { $0.1 < $1.1 })
  }

  /// Why no state counts.
  private func unproven(_ states: [SignedState], _ links: [Link]) throws -> ToolError {
    let checkpoint = "--system KEY trusts the core that `registry-admin status` shows on a node; ask an operator for it"
    guard let state = states.max(by: { $1.isLater(than: $0) }) else {
      return ToolError(
        .temporary, "no node has a signed state of the registry \(KeyIdentifier.encode(key))",
        hints: ["they may belong to another registry, or lack its older logs", checkpoint])
    }
    var none: WriterLogs?
    guard let seen, let core = seen.core, try anchor.trail(links, [state.head], &none)[state.head.key] != nil else {
      return ToolError(
        .integrity, "no chain of proofs leads from \(KeyIdentifier.encode(key)) to the state of the nodes",
        hints: ["they may belong to another registry", checkpoint])
    }
    guard state.head.manifest.start > core.start || state.info.encryptionLength > 0 && state.head.length >= core.start
    else {
      return seen.refusal(key, found: "they do not know the later indexers")
    }
    return ToolError(
      .integrity, "the state of the nodes does not follow the one that was read here before",
      hints: ["the indexers were replaced by force, or somebody has the key of a former one", checkpoint])
  }

  /// The nodes to call. Their replies come without proofs, so one that the user has not named by its key must be an indexer.
  package func servers() throws -> [ServerArgument] {
    let found = try find()
    remember(found)
    let trusted = found.indexers + found.servers.filter { options.servers.contains($0) && !found.indexers.contains($0) }
    if !trusted.isEmpty { return trusted }
    guard !found.unproven.isEmpty else {
      throw ToolError(
        .temporary, "no node that answers is an indexer of the registry",
        hint: "to trust another, name it with its key: \(found.servers.map(\.description).joined(separator: " "))")
    }
    Messages.warning("nothing proves that these nodes belong to the registry: they are of another program or release")
    Messages.hint("to trust one, name it with its key: \(found.unproven[0])")
    return found.unproven
  }

  private func remember(_ found: Found) {
    let state = SeenState(core: found.state.head.manifest, view: found.view.key, length: found.view.length)
    if !options.isPast, exchange(&seen, with: state) != state { state.write(key) }
  }

  // MARK: The view

  /// The view of a state, which is remembered from now on; nil while it is empty.
  package func view(of found: Found) throws -> SparseView? {
    let (nodes, new) = (options.nodes, found.view.key)
    if let old = exchange(&viewKey, with: new), old != new { nodes.close(view: old) }
    let sparse = try found.view.length == 0 ? nil : nodes.view(new, at: found.servers, mayHaveEnded: true)
    try sparse?.awaitLength(found.view.length)
    if case .formerView(let old) = name, sparse?.manifest()?.start ?? 0 < old.start {
      throw ToolError(.temporary, "the nodes do not know the indexers of the view \(KeyIdentifier.encode(key)) yet")
    }
    remember(found)
    return sparse
  }

  /// The links from the key to a state, for a proof.
  package func chain(to found: Found) throws -> [Link] {
    let (anchor, head) = (anchor, found.state.head)
    func chain(_ logs: inout WriterLogs?) throws -> (result: [Link]?, isFinal: Bool) {
      let chain = try anchor.trail(found.links, [head], &logs).chain(to: head.key)
      return (chain, chain != nil)
    }
    var none: WriterLogs?
    guard let links = try chain(&none).result ?? connected().read(chain) else { throw try unproven([found.state], []) }
    if case .checkpoint(let key) = anchor { return found.links.filter { $0.key == key }.prefix(1) + links }
    return links
  }
}

extension BaseOptions {
  package var name: RemoteRegistry.Name? { base.map { .base($0.key, checkpoint: system?.key) } }
}
