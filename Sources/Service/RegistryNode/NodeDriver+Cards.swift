import Autobase
public import ByteCoding
import Hypercore
import HypercoreCrypto
import Registry

extension NodeDriver {
  /// Creates an exchange with the stored cards. It writes cards for this node if the node has a log and its secret
  /// key.
  static func cards(of node: RegistryNode, _ settings: Settings) -> CardExchange {
    // Skip cards that cannot be read: peers send them again soon.
    let stored = ((try? node.base.writers()) ?? []).compactMap { try? node.card(of: $0) }
    var author: CardAuthor?
    if let local = node.base.local, let keyPair = local.keyPair, let manifest = local.manifest,
      let server = node.serverKeyPair?.publicKey
    {
      author = CardAuthor(
        registry: node.base.key, manifest: manifest, keyPair: keyPair, server: server, name: settings.name,
        software: settings.software, operations: RegistryOperation.ids,
        sequence: (try? node.card(of: local.key))?.sealed.sequence ?? 0)
    }
    let cards = CardExchange(registry: node.base.key, author: author, settings: settings.cards)
    for card in stored { cards.remember(card) }
    cards.members = { [unowned node] in
      Set(((try? node.members()) ?? []).filter { !$0.member.isRemoved }.map(\.key))
    }
    return cards
  }

  /// The last card of the node that writes a log; nil when it never sent one, like the nodes of other programs.
  public func card(of writer: Fixed32) -> NodeCard? { cards.table[writer]?.card }

  /// This node, the members of the registry, and other nodes that are not silent, in the order of their keys.
  public func nodes(at now: UInt64) -> [LiveStatus.Node] {
    let members = memberKeys.union([node.localKey].compactMap(\.self))
    let others = cards.table.writers.filter { !members.contains($0) && cards.presence(of: $0, now: now) != .silent }
    return (members + others).sorted(by: <).map { standing(of: $0, now) }
  }

  /// The current members and indexers. While the list of members has not arrived, all writers that are known.
  private var memberKeys: Set<Fixed32> {
    guard let members = try? node.members(), let status = try? node.base.status() else {
      return Set((try? node.base.writers()) ?? [])
    }
    return Set(members.filter { !$0.member.isRemoved }.map(\.key) + status.indexers)
  }

  private func standing(of writer: Fixed32, _ now: UInt64) -> LiveStatus.Node {
    let entry = cards.table[writer]
    var standing = LiveStatus.Node(key: writer, card: entry?.card)
    standing.presence = cards.presence(of: writer, now: now)
    standing.silence = entry?.heardTime.map { now - min($0, now) }
    if writer == node.localKey, entry == nil {
      // A node writes its first card when a peer connects, so fill in what the card would say.
      standing.name = settings.name.description
      standing.server = node.serverKeyPair?.publicKey
      standing.software = settings.software
      standing.operations = RegistryOperation.ids
    }
    guard standing.presence != .up, let local = node.localKey else { return standing }
    // A node that sends no cards, or has stopped sending them, may still vote. Its vote shows that it was up after
    // this node wrote the entries that the vote covers. Of a node that has cards, a vote lasts no longer than a card.
    let span = entry == nil ? settings.cards.voteMilliseconds : settings.cards.silenceMilliseconds
    let spoke = entry?.heardTime.map { $0 + 2 * settings.cards.renewalMilliseconds } ?? 0
    let seen = (try? node.base.lengthSeen(of: local, by: writer)) ?? 0
    guard let time = writeTimes.time(before: seen), time >= spoke, time + span > now else { return standing }
    standing.presence = .up
    standing.silence = min(standing.silence ?? .max, now - min(time, now))
    return standing
  }

  /// Renews this node's card when it is due, and stores new cards of other nodes.
  func exchangeCards(_ now: UInt64) {
    guard let time = cards.nextDeadline, time <= now else { return }
    writeTimes.note(node.base.local?.length ?? 0, at: now)
    exchangeConfirmations()
    cards.expire(at: now)
    keepCards()
    for card in cards.introduce() { onEvent?(.introduced(card)) }
    for (card, isSilent) in cards.changes(at: now) { onEvent?(isSilent ? .silent(card) : .heardAgain(card)) }
  }

  /// Stores the cards of writers whose logs are stored. If the store fails, the next exchange tries again.
  func keepCards() {
    guard isOurTurn else { return }
    for card in (try? node.save(cards.unsaved)) ?? [] { cards.saved(card) }
  }
}
