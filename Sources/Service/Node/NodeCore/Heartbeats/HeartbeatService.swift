import Autobase
package import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Registry

/// Connects the exchange of cards with the store and the base: which nodes are up, and which operations they know.
package final class HeartbeatService {
  package let exchange: CardExchange
  private let node: RegistryNode
  private let name: NodeName
  private let software: String
  private let settings: CardExchange.Settings
  private var writeTimes = WriteTimes()

  /// Begins with the stored cards. It writes cards for this node if the node has a log and its secret key.
  package init(
    _ node: RegistryNode, name: NodeName, software: String, takesTurns: Bool, _ settings: CardExchange.Settings
  ) {
    (self.node, self.name, self.software, self.settings) = (node, name, software, settings)
    // Skip cards that cannot be read: peers send them again soon.
    let writers = (try? node.base.writers()) ?? []
    let stored = (try? node.store.read { writers.compactMap { try? node.card(of: $0) } }) ?? []
    var author: CardAuthor?
    if let local = node.base.local, let keyPair = local.keyPair, let manifest = local.manifest,
      let server = node.serverKeyPair?.publicKey
    {
      author = CardAuthor(
        registry: node.base.key, manifest: manifest, keyPair: keyPair, server: server, name: name,
        software: software, operations: RegistryOperation.ids,
        sequence: (try? node.card(of: local.key))?.sealed.sequence ?? 0)
    }
    exchange = CardExchange(registry: node.base.key, author: author, settings: settings)
    exchange.parting = try? node.divergenceRecord().parting
    exchange.clock = { [unowned node] in node.store.context.clock() }
    exchange.restores = RestoreCheck(node, exchange)
    exchange.makeConfirmations = { [unowned node] in try? node.confirmations() }
    exchange.makeCapabilities = { [unowned node, unowned exchange] now in
      NodeCapabilities(
        takesTurns: takesTurns, programs: node.application.programs?.list,
        place: exchange.clones?.run.place, settings: exchange.settingStamps, makesBackups: exchange.makesBackups,
        lastBackup: exchange.lastBackup, voteObstacle: exchange.findVoteObstacle(now))
    }
    for card in stored { exchange.remember(card) }
    exchange.members = { [unowned node] in
      Set(((try? node.base.reading { try node.members() }) ?? []).filter { !$0.member.isRemoved }.map(\.key))
    }
  }

  private var isWriteLockFree: Bool { !node.store.isWrittenByOthers }

  package func noteWrites(at now: UInt64) { writeTimes.note(node.base.local?.length ?? 0, at: now) }

  // MARK: Who is up

  /// This node, the members of the registry, and other nodes that are not silent, in the order of their keys.
  package func nodes(at now: UInt64) -> [LiveStatus.Node] {
    func all() -> [LiveStatus.Node] {
      let members = memberKeys.union([node.localKey].compactMap(\.self))
      let others = exchange.table.writers.filter {
        !members.contains($0) && exchange.presence(of: $0, now: now) != .silent
      }
      return (members + others).sorted(by: <).map { standing(of: $0, now) }
    }
    return (try? node.base.reading(all)) ?? all()
  }

  package func isUp(_ writer: Fixed32, at now: UInt64) -> Bool {
    (try? node.base.reading { standing(of: writer, now).presence }) == .up
  }

  package func clocks(at now: UInt64) -> MemberClocks {
    let others = exchange.clocks(at: now).filter { key, _ in
      key != node.localKey && (try? node.base.reading { try node.base.member(key) })?.isRemoved == false
    }
    return MemberClocks(own: exchange.clock(), others: others, indexerCount: node.base.info.indexers.count)
  }

  /// The current members and indexers. While the list of members has not arrived, all writers that are known.
  private var memberKeys: Set<Fixed32> {
    guard let members = try? node.members(), let status = try? node.base.status() else {
      return Set((try? node.base.writers()) ?? [])
    }
    return Set(members.filter { !$0.member.isRemoved }.map(\.key) + status.indexers)
  }

  private func standing(of writer: Fixed32, _ now: UInt64) -> LiveStatus.Node {
    let entry = exchange.table[writer]
    var standing = LiveStatus.Node(key: writer, card: entry?.card)
    standing.presence = exchange.presence(of: writer, now: now)
    standing.route = exchange.route(to: writer, now: now)
    standing.silence = entry?.heardTime.map { now - min($0, now) }
    if writer == node.localKey {
      (standing.settings, standing.makesBackups) = (exchange.settingStamps, exchange.makesBackups)
      standing.isPrivate = exchange.contact.privacy.isPrivate
      // Until a peer connects, the stored card may be that of an earlier release.
      standing.software = software
    }
    if writer == node.localKey, entry == nil {
      // A node writes its first card when a peer connects, so fill in what the card would say.
      standing.name = name.description
      standing.server = node.serverKeyPair?.publicKey
      standing.operations = RegistryOperation.ids
    }
    guard standing.presence != .up, let local = node.localKey else { return standing }
    // A node that sends no cards, or has stopped sending them, may still vote. Its vote shows that it was up after this
    // node wrote the entries that the vote covers. If the node has sent cards, a vote counts no longer than a card
    // would.
    let span = entry == nil ? settings.voteMilliseconds : settings.silenceMilliseconds
    let spoke = entry?.heardTime.map { $0 + 2 * settings.renewalMilliseconds } ?? 0
    let seen = (try? node.base.lengthSeen(of: local, by: writer)) ?? 0
    guard let time = writeTimes.time(before: seen), time >= spoke, time + span > now else { return standing }
    standing.presence = .up
    standing.silence = min(standing.silence ?? .max, now - min(time, now))
    return standing
  }

  /// Renews this node's card when it is due, and stores new cards of other nodes.
  ///
  /// - Returns: what has changed about the other nodes.
  package func expire(at now: UInt64) -> [NodeEvent] {
    guard let time = exchange.nextDeadline, time <= now else { return [] }
    noteWrites(at: now)
    adoptConfirmations()
    exchange.parting = try? node.divergenceRecord().parting
    exchange.expire(at: now)
    keep()
    let introduced = exchange.introduce().map { NodeEvent.introduced($0) }
    return introduced + exchange.changes(at: now).map { $0.isSilent ? NodeEvent.silent($0.card) : .heardAgain($0.card) }
  }

  /// Stores the cards of writers whose logs are stored. If the store fails, the next exchange tries again.
  ///
  /// - Returns: false when another process was writing to the store.
  @discardableResult
  package func keep() -> Bool {
    let unsaved = exchange.unsaved
    guard isWriteLockFree else { return unsaved.isEmpty }
    do { try node.save(unsaved).forEach(exchange.saved) } catch {
      return (error as? StoreError)?.category != .temporary
    }
    return true
  }

  // MARK: Which operations the members know

  /// Stores the indexers' ``Confirmations``, which say what operations members without cards know.
  private func adoptConfirmations() {
    guard isWriteLockFree, let members = try? node.base.reading({ node.base.info.indexers.map(\.key) }) else { return }
    var heard = Confirmations()
    for member in members { exchange.table[member].map { heard.merge($0.card.confirmations) } }
    // If the store fails, the next exchange of cards tries again.
    try? node.confirm(heard)
  }
}
