package import Autobase
public import ByteCoding
public import HypercoreCrypto
public import Protomux

/// Tells the nodes of a registry about each other, and which of them are up.
///
/// Every node writes a card (``NodeCard``, a signed heartbeat) and renews it every few seconds while it has peers.
/// Peers pass on cards that are newer than those the other side has, so that nodes hear of each other without a direct
/// connection. A node counts as up when this node heard of it recently by its own clock; no other clock counts.
///
/// Protocol `hypertools/cards`, id = discovery key of the registry, one channel per connection. The OPEN message
/// carries the capability of the registry's key (`SharedCapability`), so that only peers that know the key get cards.
/// Other peers, such as programs that do not know the protocol, reject the channel and receive nothing more. Messages
/// are lists `uint count ‖ card…` (`SealedCard`). Type 0 carries remembered cards, type 1 cards that were written a
/// moment ago. Only type 1 shows that a node is up. Type 2 is the node's `Offer`.
/// With type 3, a private node tells a peer that it is not admitted, and sends nothing else. Type 4 carries the
/// signatures that the node has made ahead of its log. Types 5 and 6 are the request and reply of a quorum read; 7 and
/// 8 relay them through other nodes. `CardMessage` has the further types, and `Greeting` what follows the capability.
///
/// After a crash, a node's sequence may be lower than in its last card. Peers then send it that card, and it continues
/// from there.
///
/// This class does no I/O and reads no clock.
public final class CardExchange {
  public struct Settings: Sendable, Hashable {
    public var renewalMilliseconds: UInt64 = 2_000
    /// How long a node counts as up after it was last heard of.
    public var silenceMilliseconds: UInt64 = 10_000
    /// How long to wait for a node's card through other peers after its last connection ended.
    public var lossMilliseconds: UInt64 = 5_000
    /// For a node that sends no cards: how long after this node wrote an entry a vote for that entry shows that the
    /// other node is up. Also how long changes may wait for votes before an operator must act.
    public var voteMilliseconds: UInt64 = 60_000
    public var maximumStrangerCount = 64
    /// The most signatures to check for one peer between two renewals.
    public var maximumCheckCount = 4_096

    public init() {}
  }

  public static let protocolName = "hypertools/cards"

  let settings: Settings
  private let registry: Fixed32
  private var author: CardAuthor?
  package private(set) var table = CardTable()
  package private(set) var peers: [CardPeer] = []
  private(set) var isolated: [CardPeer] = []
  var clock: () -> UInt64 = { 0 }
  /// Called when a peer first reports the time on its clock.
  package var onClock: () -> Void = {}
  package var onOpen: (CardPeer) -> Void = { _ in }
  /// Called when a card arrives whose statement is new to this node.
  package var onStatement: () -> Void = {}
  package var onUses: (LastUses, CardPeer) -> Void = { _, _ in }
  /// What this node tells its peers about members that write no cards.
  package var serverKeys = ServerKeys() { didSet { if serverKeys != oldValue { renewSoon() } } }
  package var onServerKeys: (ServerKeys, CardPeer) -> Void = { _, _ in }
  package var clones: CloneCheck?
  package var restores: RestoreCheck?
  package var onNotice: (_ text: String, _ event: String) -> Void = { _, _ in }
  private var renewalTime: UInt64?
  private var lastRenewalTime: UInt64?
  /// When the first of the current peers connected; nil without peers.
  package private(set) var listeningSince: UInt64?
  /// Returns the members. Called only when the table is full.
  var members: () -> Set<Fixed32> = { [] }
  /// Returns whether a server key is that of a removed member.
  package var wasRemoved: (Fixed32) -> Bool = { _ in false }
  private var knownMembers: Set<Fixed32>?
  /// Returns the offer of this node; nil while it cannot be made.
  package var makeOffer: () -> Offer? = { nil }
  /// The offers of the peers, without duplicate links, and the writers that are not up.
  package private(set) var company = Company()
  package var onCompany: () -> Void = {}
  package var makeAnswer: (_ question: UInt64) -> Freshness.Answer? = { _ in nil }
  package var onAnswer: (_ now: UInt64) -> Void = { _ in }
  /// What the next card of this node says about its addresses and its privacy.
  package var contact = Contact()
  /// Whether this node cannot tell if the database is private.
  package var isPrivacyUnknown = false { didSet { if isPrivacyUnknown != oldValue { renewSoon() } } }
  /// The ``NodeCard/parting`` for the next card of this node.
  var parting: Checkout?
  /// The settings that this node enforces. A command may be waiting to hear of a change, so the next card is due soon.
  package var settingStamps: SettingStamps? { didSet { renewSoon() } }
  /// What the next card of this node says about backups.
  package var makesBackups = false
  package var lastBackup = LastBackup() { didSet { renewSoon() } }
  package var findVoteObstacle: (_ now: UInt64) -> VoteObstacle? = { _ in nil }
  /// Returns what the next card confirms about members that write none; nil if the store cannot be read.
  var makeConfirmations: () -> Confirmations? = { nil }
  var makeCapabilities: (_ now: UInt64) -> NodeCapabilities? = { _ in nil }
  /// Since when each node has been up without a direct connection to this one, by writer key.
  private var indirectSince: [Fixed32: UInt64] = [:]
  private var relay = QuorumReadRelay()
  /// Grows when this node or a peer requests votes.
  package internal(set) var voteRequestCount: UInt64 = 0
  package var onVoteRequest: () -> Void = {}
  var notedVoteRequests = VoteRequestFilter()
  var passedVoteRequests = VoteRequestFilter()

  /// - Parameter author: writes the cards of this node; nil for a node that only listens.
  init(registry: Fixed32, author: CardAuthor?, settings: Settings) {
    self.registry = registry
    self.author = author
    self.settings = settings
  }

  package func renewSoon() { renewalTime = renewalTime.map { min($0, earliestRenewalTime) } }

  func remember(_ card: NodeCard) {
    table.put(card, isNews: false, now: 0)
    table.saved(card.writer)
  }

  /// The cards that the store should hold, and does not hold yet.
  var unsaved: [NodeCard] {
    table.writers.compactMap { table[$0] }.filter { !$0.isSaved }.map(\.card)
  }

  /// Notes that the store holds the card.
  func saved(_ card: NodeCard) { table.saved(card.writer) }

  // MARK: Connections

  package var channelKey: PairKey { Self.channelKey(of: registry) }

  package static func channelKey(of registry: Fixed32) -> PairKey {
    PairKey(protocolName, discoveryKey(of: registry).bytes)
  }

  /// Opens the channel on a connection whose handshake is complete.
  ///
  /// - Parameters:
  ///   - role: our role on the secure stream.
  ///   - handshakeHash: 64 bytes that identify the connection.
  ///   - remotePublicKey: the key that the other side has proved.
  ///   - isStranger: whether the peer is not admitted, so that this node receives its cards but sends none.
  /// - Returns: the object that handles the channel's events, or nil when the channel cannot be opened.
  public func attach(
    _ carrier: any MuxCarrier, role: StreamRole, handshakeHash: [UInt8], remotePublicKey: Fixed32? = nil,
    isStranger: Bool = false
  ) -> CardPeer? {
    // Send no greeting to a peer that is not admitted: it gets no logs, and must show its card whatever its cluster.
    let rest = isStranger || greeting == Greeting() ? [] : greeting.encoded()
    let capability = SharedCapability.make(role, secret: registry, handshakeHash: handshakeHash)
    guard let channel = try? carrier.mux.open(channelKey, handshake: capability.bytes + rest) else { return nil }
    carrier.setNeedsFlush()
    let peer = CardPeer(
      self, carrier: carrier, channel: channel, remotePublicKey: remotePublicKey,
      expected: SharedCapability.make(role.opposite, secret: registry, handshakeHash: handshakeHash))
    if isStranger { peer.standing = .stranger }
    peers.append(peer)
    return peer
  }

  func opened(_ peer: CardPeer, now: UInt64) {
    listeningSince = listeningSince ?? now
    if earliestRenewalTime <= now { renew(now) }
    renewalTime = renewalTime ?? now + settings.renewalMilliseconds
    makeOffer().map(peer.send)
    peer.send(table, now: now)
    clones?.accepted(peer, now: now)
    onOpen(peer)
  }

  func isolate(_ peer: CardPeer) {
    peers.removeAll { $0 === peer }
    isolated.append(peer)
  }

  func closed(_ peer: CardPeer, now: UInt64) {
    peers.removeAll { $0 === peer }
    isolated.removeAll { $0 === peer }
    guard peer.isOpen, peer.isolation == nil else { return }
    defer { noteCompany(now) }
    if let key = peer.remotePublicKey, !isOpen(with: key), !mayEndForAdmission(peer) {
      table.lost(server: key, now: now)
    }
    guard !peers.contains(where: \.isOpen) else { return }
    (renewalTime, listeningSince) = (nil, nil)
  }

  /// A private node admits a new member by closing the connection on which it has turned that member away. The end of such
  /// a connection is no sign that the other side is down.
  private func mayEndForAdmission(_ peer: CardPeer) -> Bool {
    peer.rejection != nil
      || peer.standing == .stranger && members().contains { table[$0]?.card.server == peer.remotePublicKey }
  }

  // MARK: Cards

  /// Handles a card that a peer sent.
  ///
  /// - Parameter mayCheck: whether one more signature may be checked for this peer.
  func received(_ sealed: SealedCard, isNews: Bool, now: UInt64, mayCheck: () -> Bool) {
    if let known = table[sealed.writer], known.card.sealed.sequence >= sealed.sequence {
      if isNews, known.card.sealed == sealed { table.heard(sealed.writer, now: now) }
      return
    }
    guard mayCheck(), let card = NodeCard(sealed, registry: registry) else { return }
    if card.writer == author?.writer {
      // This node wrote the card before a restart. The next card must have a higher sequence, and is due soon.
      author?.sequence = sealed.sequence
      // A fresh card may also come from a clone of this node.
      if isNews { clones?.announce(now: now) }
      renewalTime = renewalTime.map { min($0, earliestRenewalTime) }
    } else if table[card.writer] != nil || makeRoom(for: card.writer, now) {
      let before = table[card.writer]?.card.sealed.statement
      table.put(card, isNews: isNews, now: now)
      // A new node may become a member before the next renewal, and members that lack its card would refuse operations.
      if before == nil, isNews { for peer in peers { peer.pass(on: sealed) } }
      if before != sealed.statement { onStatement() }
    }
  }

  /// Makes room for the card of an unknown node. There is always room for members.
  private func makeRoom(for writer: Fixed32, _ now: UInt64) -> Bool {
    guard table.entries.count >= settings.maximumStrangerCount else { return true }
    let members = knownMembers ?? members()
    knownMembers = members
    if members.contains(writer) { return true }
    let strangers = table.writers.filter { !members.contains($0) && $0 != author?.writer }
    guard strangers.count >= settings.maximumStrangerCount else { return true }
    guard let silent = strangers.first(where: { presence(of: $0, now: now) == .silent }) else { return false }
    table.remove(silent)
    return true
  }

  /// Limits how often cards are renewed, whatever else asks for a renewal.
  private var earliestRenewalTime: UInt64 { lastRenewalTime.map { $0 + settings.renewalMilliseconds / 4 } ?? 0 }

  private func renew(_ now: UInt64) {
    lastRenewalTime = now
    if let confirmations = makeConfirmations() { author?.confirmations = confirmations }
    if let card = author?.write(contact, parting: parting, capabilities: makeCapabilities(now)) {
      table.put(card, isNews: true, now: now)
    }
  }

  /// Returns the cards with a statement that has not been reported yet.
  package func introduce() -> [NodeCard] { table.introduce() }

  /// The members that fell silent or were heard of again since the last call.
  func changes(at now: UInt64) -> [(card: NodeCard, isSilent: Bool)] {
    let changed = table.writers.compactMap { table[$0] }.filter { entry in
      let presence = presence(of: entry.card.writer, now: now)
      return entry.isToldSilent ? presence == .up : presence == .silent
    }
    guard !changed.isEmpty else { return [] }
    for entry in changed { table.told(entry.card.writer, isSilent: !entry.isToldSilent) }
    let members = members()
    return changed.filter { members.contains($0.card.writer) }.map { ($0.card, !$0.isToldSilent) }
  }

  // MARK: Time

  /// When to call ``expire(at:)``, in milliseconds; nil while nothing is scheduled.
  package var nextDeadline: UInt64? { renewalTime }

  /// Renews the card of this node, and passes on the cards that arrived since the last renewal.
  func expire(at now: UInt64) {
    guard let time = renewalTime, time <= now else { return }
    renewalTime = now + settings.renewalMilliseconds
    knownMembers = nil
    relay.expireRoutes()
    renew(now)
    let offer = makeOffer()
    for peer in peers {
      offer.map(peer.send)
      peer.send(table, now: now)
    }
    noteCompany(now)
    indirectSince = Dictionary(
      uniqueKeysWithValues: table.writers.filter { isIndirect($0, now) }.map { ($0, indirectSince[$0] ?? now) })
  }

  func noteCompany(_ now: UInt64) {
    var new = Company()
    var links = Set<LinkBytes>()
    new.offers = peers.compactMap(\.offer)
    for index in new.offers.indices { new.offers[index].links.removeAll { !links.insert(LinkBytes($0)).inserted } }
    new.absent = table.writers.filter { presence(of: $0, now: now) != .up }
    if exchange(&company, with: new) != new { onCompany() }
  }

  // MARK: Signatures and quorum reads

  package func tell(_ signatures: [UInt8]) { for peer in peers { peer.send(.signatures) { $0.raw(signatures) } } }

  /// Sends a quorum read to all peers. Also asks them to relay it, unless this node and its responsive peers are a
  /// majority of the indexers.
  package func ask(_ number: UInt64, of indexers: [Fixed32], now: UInt64) {
    noteVoteRequest(now: now)
    for peer in peers { peer.ask(number, now: now) }
    let near = Set(peers.filter { $0.isResponsive(now) }.compactMap(\.remotePublicKey))
    guard let asker = author?.writer,
      indexers.count(where: { $0 == asker || table[$0].map { near.contains($0.card.server) } == true })
        <= indexers.count / 2
    else { return }
    for peer in peers {
      peer.send(.relayedQuestion) { $0.value(QuorumReadRelay.Question(asker: asker, number: number)) }
    }
  }

  func received(_ question: QuorumReadRelay.Question, from source: CardPeer, now: UInt64) {
    guard question.asker != author?.writer, relay.admit(question, from: source) else { return }
    noteVoteRequest(now: now)
    for peer in peers where peer !== source { peer.send(.relayedQuestion) { $0.value(question) } }
    guard let own = makeAnswer(question.number), let answer = author?.sign(own, for: question.asker) else { return }
    source.send(.relayedAnswer) { $0.value(answer) }
  }

  func received(_ answer: QuorumReadRelay.Answer, now: UInt64) {
    if answer.question.asker != author?.writer {
      relay.route(back: answer.question)?.send(.relayedAnswer) { $0.value(answer) }
    } else if let card = table[answer.writer]?.card, relay.take(answer, of: card, registry: registry) {
      onAnswer(now)
    }
  }

  /// The latest signatures that each connected writer has sent ahead of its log.
  package var signatures: [Fixed32: [UInt8]] { byWriter({ $0.signatures.isEmpty ? nil : $0.signatures }) { $1 } }

  package var answers: [Fixed32: Freshness.Answer] {
    func newer(_ a: Freshness.Answer, _ b: Freshness.Answer) -> Freshness.Answer { a.question > b.question ? a : b }
    return byWriter(\.answer, choosing: newer).merging(relay.answers, uniquingKeysWith: newer)
  }

  /// What the clocks of the connected writers show now.
  func clocks(at now: UInt64) -> [Fixed32: UInt64] {
    byWriter(
      { peer in
        peer.clock.flatMap {
          now < $0.heardTime + settings.silenceMilliseconds ? $0.time + now - min(now, $0.heardTime) : nil
        }
      }, choosing: max)
  }

  /// Collects a value from each peer, by writer key. Only a writer's card says which connections belong to it.
  private func byWriter<T>(_ told: (CardPeer) -> T?, choosing choose: (T, T) -> T) -> [Fixed32: T] {
    var all: [Fixed32: T] = [:]
    for peer in peers {
      guard let value = told(peer) else { continue }
      for (writer, entry) in table.entries where entry.card.server == peer.remotePublicKey {
        all[writer] = all[writer].map { choose($0, value) } ?? value
      }
    }
    return all
  }

  // MARK: Queries

  var isMember: Bool { author.map { members().contains($0.writer) } ?? false }

  /// The connections on which the channel has not been rejected.
  package var peerCount: Int { peers.count }

  /// Whether the peer with this server key has proved that it knows the registry's key.
  package func isOpen(with server: Fixed32) -> Bool { peers.contains { $0.isOpen && $0.remotePublicKey == server } }

  func isIndirect(_ writer: Fixed32, _ now: UInt64) -> Bool {
    guard writer != author?.writer, presence(of: writer, now: now) == .up else { return false }
    return !peers.contains { $0.isOpen && $0.standing == .equal && $0.remotePublicKey == table[writer]?.card.server }
  }

  /// How the cards of a writer reach this node; nil unless the writer is up.
  func route(to writer: Fixed32, now: UInt64) -> LiveStatus.Node.Route? {
    guard isIndirect(writer, now) else { return presence(of: writer, now: now) == .up ? .direct : nil }
    return now >= (indirectSince[writer] ?? now) + settings.voteMilliseconds ? .cutOff : .indirect
  }

  package func makesOffers(_ server: Fixed32?) -> Bool {
    peers.contains { $0.offer != nil && $0.remotePublicKey == server }
  }

  public func presence(of writer: Fixed32, now: UInt64) -> NodePresence {
    let presence = presenceByCards(of: writer, now: now)
    guard presence == .silent, let server = table[writer]?.card.server else { return presence }
    return awaitsFirstCard(from: server, now) ? .checking : .silent
  }

  /// Whether a server has just connected, and no card of it has counted since. The first card of a restarted node has an
  /// old sequence, so the node may vote before it is heard of.
  private func awaitsFirstCard(from server: Fixed32, _ now: UInt64) -> Bool {
    peers.contains { peer in
      peer.isOpen && peer.standing == .equal && peer.remotePublicKey == server
        && now < peer.openTime + settings.lossMilliseconds
        && !table.entries.values.contains { $0.card.server == server && $0.heardTime ?? 0 >= peer.openTime }
    }
  }

  /// The presence of a writer without regard to new connections, which may come from a clone.
  func presenceByCards(of writer: Fixed32, now: UInt64) -> NodePresence {
    if writer == author?.writer { return .up }
    return table.presence(of: writer, now: now, listeningSince: listeningSince, settings)
  }
}
