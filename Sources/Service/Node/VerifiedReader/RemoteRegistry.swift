package import Autobase
import Basics
package import ByteCoding
package import Hypercore
import HypercoreCrypto
package import Registry
import RegistryClient
import RegistryNode
package import Transport

/// A registry as a reader finds it by a key alone: the newest state that nodes prove, and its view
/// (docs/reference/formats/chain.md).
package final class RemoteRegistry {
  /// How the user has named the registry.
  package enum Name {
    /// - Parameter checkpoint: a system core to trust in place of the founder, and of what was seen before.
    case base(Fixed32, checkpoint: Fixed32?)
    case formerView(Manifest)
  }

  package struct Options {
    /// When there are none, the nodes that announce the key in the DHT.
    package var servers: [PeerAddress]
    package let nodes: RemoteNodes
    /// Whether an older state will do, since the user reads at a given length.
    package var isPast = false
    /// That of an encrypted base which is named by its key.
    package var encryptionKey: Fixed32?
    /// Chooses among the views of such a base.
    package var viewName: String?
    /// Whether to wait a moment for the signatures of what the nodes have.
    package let awaitsSignatures: Bool

    package init(_ servers: [PeerAddress], _ nodes: RemoteNodes, awaitsSignatures: Bool = false) {
      (self.servers, self.nodes, self.awaitsSignatures) = (servers, nodes, awaitsSignatures)
    }
  }

  /// What the nodes have proved.
  package struct Found {
    package let state: SignedState
    package let view: Checkout
    /// Nil while the view is empty, or if it is named by a former key.
    package let choice: BaseView?
    /// The nodes that have that view, or may have it.
    package let servers: [PeerAddress]
    /// Those that have proved to be indexers, and those that make no proofs.
    package let (indexers, unproven): ([PeerAddress], [PeerAddress])
    /// The least that a node says it has compacted of the view. Nothing proves it.
    package let cut: Cut
    /// Whether a node has changes that were not signed in time.
    package fileprivate(set) var isBehind = false
    fileprivate let links: [Link]
    /// The node with the longest view, signed or not.
    fileprivate let leader: (server: PeerAddress, length: UInt64)?
  }

  /// How long nodes may lag behind each other.
  private static let patienceMilliseconds = TimeScale.scaled(UInt64(2_000))

  private let name: Name
  private let options: Options
  private var untrustedPeers: UntrustedPeers?
  private var viewKey: Fixed32?
  private var seen: SeenState?
  /// The state that told which nodes to call.
  private var atStart: Found?
  /// Whether a node has proved or offered a state, so that it may have a better one in a moment.
  private var isAnswered = false
  private var hasWarned = false

  package init(_ name: Name, _ options: Options) throws {
    (self.name, self.options) = (name, options)
    _ = try options.nodes.connections(to: options.servers)
    if case .base(_, _?) = name { return }
    seen = try options.nodes.environment.seenState(of: key)
  }

  /// The next reading looks for nodes anew.
  package func disconnect() {
    untrustedPeers = nil
    options.nodes.disconnect()
  }

  private var key: Fixed32 {
    switch name {
    case .base(let key, _): key
    case .formerView(let manifest): manifest.key
    }
  }

  private var encryptionKey: Fixed32? { if case .base = name { options.encryptionKey } else { nil } }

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
          throw ReadFailure.olderView(key, length: found.view.length, seen: seen.length)
        }
        guard found.isBehind, !isLast, let leader = found.leader else { return found }
        try NodeClient([leader.server], over: options.nodes.connections())
          .awaitSignatures(within: end - min(end, TransportLoop.now))
      } catch let error as ReadFailure where error.mayBeLag && isAnswered && !isLast {}
      // No call waits until a node has caught up.
      NodeClient.pause(since: asked, milliseconds: 20)
    }
  }

  /// The same, but no node is asked again when the state from ``servers(readsView:)`` is the one that a node has confirmed since.
  package func find(after status: Status?) throws -> Found {
    guard let found = atStart.take(), let status, status.viewLength == status.signedLength,
      found.view == Checkout(key: status.viewKey, length: status.signedLength)
    else { return try find() }
    return found
  }

  private func connected() throws -> UntrustedPeers {
    if let untrustedPeers { return untrustedPeers }
    var servers = options.servers
    if servers.isEmpty {
      let topic = if case .formerView = name { FormerViews.signpost(of: key) } else { key }
      servers = try options.nodes.announcers(of: topic)
      guard !servers.isEmpty else { throw ReadFailure.notAnnounced(key) }
    }
    let new = try UntrustedPeers(servers, over: options.nodes.connections())
    untrustedPeers = new
    return new
  }

  private func ask() throws -> Found {
    let nodes = try connected()
    let answers: [UntrustedPeers.Answer]
    do { answers = try nodes.ask() } catch {
      // The lines stay: a view may be read over them all the same.
      untrustedPeers = nil
      throw error
    }
    isAnswered = answers.contains { $0.reply != nil }
    let links = answers.flatMap { $0.reply?.offer.checkedLinks ?? [] }
    let offered = answers.map { $0.reply.flatMap { try? Excerpt(decoding: $0.offer.state) }.flatMap(SignedState.init) }
    let (states, start) = (offered.compactMap(\.self), options.isPast ? anchor : seen?.core.map(Anchor.core) ?? anchor)
    let namedView = if case .formerView = name { key } else { Fixed32?.none }
    let rivals = Self.rivals(answers, offered)
    var none: WriterLogs?
    let replacementCount = try replacementLimit(
      rivals.filter { try start.trail(links, states.map(\.head), &none)[$0.state.head.key] != nil },
      below: states.map(\.info.encryptionLength).max() ?? 0)
    var (isUnsure, isUnreadable) = (false, false)
    func best(_ logs: inout WriterLogs?) throws -> (result: SignedState?, isFinal: Bool) {
      let trail = try start.trail(links, states.map(\.head), &logs)
      // A node that says where it is also serves the cores that it has left. The view itself is no system core, and its
      // reader needs the one channel that a line has for it.
      let heads =
        states.isEmpty
        ? try trail.ends.filter { $0.key != namedView }.compactMap { try logs?.state(of: $0.key) } : states
      let best = heads.filter { trail[$0.head.key] != nil && $0.info.encryptionLength <= replacementCount }
        .max { $1.isLater(than: $0) }
      let signers = best?.head.manifest.signerLogs ?? []
      isUnsure = states.isEmpty && 2 * signers.count { logs?.missing[$0] == nil } <= signers.count
      isUnreadable = namedView == nil && logs?.unreadable.contains(key) == true
      return (best, best != nil && !states.isEmpty)
    }
    guard let state = try best(&none).result ?? nodes.read(base: key, encryptionKey: encryptionKey, best) else {
      if isUnreadable { throw UnreadableBase(key: key, isDecrypted: encryptionKey != nil) }
      throw try unproven(states, links)
    }
    if case .base(let key, _?) = name, !state.isOf(key) { throw ReadFailure.foreignCheckpoint(key) }
    if let other = try rivals.map(\.state).first(where: {
      try $0.info.encryptionLength != state.info.encryptionLength
        && anchor.trail(links, [$0.head], &none)[$0.head.key] != nil
    }), !exchange(&hasWarned, with: true) {
      options.nodes.environment.report(.twoClusters(other: other.head.key))
    }
    if isUnsure, !exchange(&hasWarned, with: true) { options.nodes.environment.report(.logsOfIndexersMissing) }
    guard namedView == nil || state.info.views.count <= 1 else {
      throw ReadFailure.severalViews(state.info.views.map(\.key))
    }
    let peers = zip(answers, offered).filter { $1 == nil || $1?.head.key == state.head.key }.map(\.0)
    let cuts = peers.compactMap { $0.reply?.offer.isWhole == false ? $0.reply?.offer.cuts.first : Cut.none }
    let choice = try namedView == nil ? chooseView(in: state, at: peers.map(\.server)) : nil
    return Found(
      state: state,
      view: choice?.checkout ?? state.info.views.first
        ?? Checkout(key: state.keyOfEmptyView(options.viewName ?? RegistryView.name, in: key), length: 0),
      choice: choice, servers: peers.map(\.server),
      indexers: answers.filter { $0.reply?.isOfSigner(of: state.head.manifest, server: $0.server.publicKey) == true }
        .map(
          \.server),
      unproven: answers.filter { $0.reply == nil }.map(\.server),
      cut: cuts.filter { $0.state <= state.info.views.first?.length ?? 0 }.min { $0.start < $1.start } ?? .none,
      links: links,
      leader: peers.map { ($0.server, $0.reply?.viewLength ?? 0) }.max { $0.1 < $1.1 })
  }

  private func chooseView(in state: SignedState, at servers: [PeerAddress]) throws -> BaseView? {
    try state.view(named: options.viewName, in: key) {
      let view = try options.nodes.view($0, at: servers, mayHaveEnded: true)
      return (view.manifest(), view.log())
    }
  }

  private typealias Rival = (server: PeerAddress, state: SignedState)

  /// The indexers that have answered, if a forced replacement lies between the states of the nodes.
  private static func rivals(_ answers: [UntrustedPeers.Answer], _ offered: [SignedState?]) -> [Rival] {
    guard Set(offered.compactMap { $0?.info.encryptionLength }).count > 1 else { return [] }
    return zip(answers, offered).compactMap { answer, state in
      guard let state, answer.reply?.isOfSigner(of: state.head.manifest, server: answer.server.publicKey) == true else {
        return nil
      }
      return (answer.server, state)
    }
  }

  /// The most forced replacements to follow. A cluster that was restored beside a running majority must not take its readers.
  private func replacementLimit(_ rivals: [Rival], below most: UInt64) -> UInt64 {
    for (server, state) in rivals.sorted(by: { $1.state.isLater(than: $0.state) })
    where state.info.encryptionLength < most {
      // It may have moved to the other side meanwhile.
      let view = (try? NodeClient([server], over: options.nodes.connections()).freshStatus())?.viewKey
      if view == state.info.views.first?.key ?? state.keyOfEmptyView(RegistryView.name, in: key) {
        return state.info.encryptionLength
      }
    }
    return .max
  }

  /// Why no state counts.
  private func unproven(_ states: [SignedState], _ links: [Link]) throws -> ReadFailure {
    guard let state = states.max(by: { $1.isLater(than: $0) }) else { return .noState(key) }
    var none: WriterLogs?
    guard let core = seen?.core, try anchor.trail(links, [state.head], &none)[state.head.key] != nil else {
      return .noChain(key)
    }
    let isLater =
      state.head.manifest.start > core.start || state.info.encryptionLength > 0 && state.head.length >= core.start
    return isLater ? .otherHistory : .olderIndexers(key, wereForced: core.version >= 2)
  }

  /// The nodes to call. Their replies come without proofs, so one that the user has not named by its key must be an indexer.
  ///
  /// - Parameter readsView: whether to open the view meanwhile.
  package func servers(readsView: Bool = false) throws -> [PeerAddress] {
    let found = try find()
    remember(found)
    atStart = found
    if readsView, found.view.length > 0 { try options.nodes.beginView(found.view.key, at: found.servers) }
    let trusted = found.indexers + found.servers.filter { options.servers.contains($0) && !found.indexers.contains($0) }
    if !trusted.isEmpty { return trusted }
    guard let first = found.unproven.first else { throw ReadFailure.noIndexer(found.servers) }
    options.nodes.environment.report(.unproven(first))
    return found.unproven
  }

  private func remember(_ found: Found) {
    let state = SeenState(core: found.state.head.manifest, view: found.view.key, length: found.view.length)
    if !options.isPast, exchange(&seen, with: state) != state { options.nodes.environment.remember(state, of: key) }
  }

  // MARK: The view

  /// The view of a state, which is remembered from now on; nil while it is empty.
  package func view(of found: Found) throws -> SparseView? {
    let (nodes, new) = (options.nodes, found.view.key)
    if let old = exchange(&viewKey, with: new), old != new { nodes.close(view: old) }
    let sparse = try found.view.length == 0 ? nil : nodes.view(new, at: found.servers, mayHaveEnded: true)
    try sparse?.awaitLength(found.view.length)
    if case .formerView(let old) = name, sparse?.manifest()?.start ?? 0 < old.start {
      throw ReadFailure.unknownIndexers(key)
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
    guard let links = try chain(&none).result ?? connected().read(base: key, encryptionKey: encryptionKey, chain) else {
      throw try unproven([found.state], [])
    }
    if case .checkpoint(let key) = anchor { return found.links.filter { $0.key == key }.prefix(1) + links }
    return links
  }
}
