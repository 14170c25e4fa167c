import Autobase
package import ByteCoding
import HypercoreCrypto
public import Protomux

/// The channel of a ``CardExchange`` on one connection, and what the peer has sent on it.
public final class CardPeer {
  package enum Standing {
    case equal
    /// This node is private and does not admit the peer: it only receives the peer's cards.
    case stranger
    /// The peer is private and does not admit this node.
    case barred
  }

  /// Why the other side gets neither logs nor cards for as long as the connection lasts.
  package enum Isolation { case clone, otherCluster }

  package private(set) var isolation: Isolation?
  /// Ends the connection.
  package var disconnect: () -> Void = {}
  /// The peer's greeting; nil until it arrives, and from a private node that does not admit this one.
  private(set) var greeting: Greeting?
  private(set) var restoreMark: RestoreMark?
  /// What the operator was told about an isolated peer.
  private(set) var finding: (wait: NodeWait, needsOperator: Bool)?
  private(set) var openTime: UInt64 = 0
  private(set) var heardTime: UInt64 = 0
  /// Whether the other side takes this one for a possible clone.
  private(set) var isHoldingBack = false
  /// The last time that the peer's clock showed, and when that report arrived, by this node's monotonic clock.
  private(set) var clock: (time: UInt64, heardTime: UInt64)?
  /// Whether the peer's cluster is unknown until its first message, because it sent no greeting.
  private var isUndecided = false

  /// Whether the two sides admit each other. Set it before the first event.
  package var standing = Standing.equal
  /// What the peer has said when it turned this node away; nil unless it has.
  private(set) var rejection: Rejection?
  /// The channel. Its events go to this object.
  public let channel: MuxChannel
  /// Whether the other side has opened the channel and proved that it knows the registry's key.
  public private(set) var isOpen = false
  private(set) var isClosed = false
  /// Whether the peer has sent a message that only admitted nodes get. An open channel is no proof: `barred` may follow
  /// a moment later.
  private(set) var hasAdmitted = false
  /// Whether the peer cannot tell if the database is private, so that its card proves nothing about that.
  private(set) var isPrivacyUnknown = false
  private var hasSentPrivacyUnknown = false
  /// Whether fresh cards have arrived since the peer last said anything about ``isPrivacyUnknown``.
  private(set) var hasSentCards = false
  /// The links in the last offer of a peer that this node does not admit; empty once the gate has taken them.
  package var shownLinks: [[UInt8]] = []
  /// The public key that the other side has proved; nil when the caller did not supply it.
  package let remotePublicKey: Fixed32?

  private unowned let exchange: CardExchange
  private unowned let carrier: any MuxCarrier
  private let expected: Fixed32
  /// The newest sequence that the other side is known to have, by writer.
  private var known: [Fixed32: UInt64] = [:]
  /// Signatures checked for the other side since the last renewal.
  private var checkedCount = 0
  /// The newest offer of the other side; nil if it makes none.
  private(set) var offer: Offer?
  private(set) var sentOffer: Offer?
  private(set) var signatures: [UInt8] = []
  private(set) var answer: Freshness.Answer?
  /// Since when the peer has left a quorum read unanswered.
  private var questionTime: UInt64?

  private static let answerMilliseconds: UInt64 = 1_000

  init(
    _ exchange: CardExchange, carrier: any MuxCarrier, channel: MuxChannel, remotePublicKey: Fixed32?, expected: Fixed32
  ) {
    self.exchange = exchange
    self.carrier = carrier
    self.channel = channel
    self.remotePublicKey = remotePublicKey
    self.expected = expected
  }

  public func owns(_ event: MuxEvent) -> Bool {
    switch event {
    case .offered: false
    case .opened(let channel, _), .message(let channel, _, _), .closed(let channel, _): channel == self.channel
    }
  }

  /// Handles an event of the channel.
  ///
  /// - Throws: an error that must end the connection.
  public func handle(_ event: MuxEvent, now: UInt64) throws(ProtomuxError) {
    switch event {
    case .offered: return
    case .opened(_, let handshake): try opened(handshake, now)
    case .message(_, let type, let payload): try received(type, payload, now)
    case .closed: closed(now: now)
    }
  }

  public func closed(now: UInt64) {
    guard !isClosed else { return }
    isClosed = true
    exchange.closed(self, now: now)
    isOpen = false
  }

  private func opened(_ handshake: ArraySlice<UInt8>, _ now: UInt64) throws(ProtomuxError) {
    let capability: Fixed32
    do { capability = try Fixed32(decoding: handshake.span.bytes) } catch { throw .decoding(error) }
    guard constantTimeEqual(capability, expected) else {
      carrier.mux.close(channel)
      carrier.setNeedsFlush()
      return closed(now: now)
    }
    (isOpen, openTime, heardTime) = (true, now, now)
    if standing == .stranger {
      let own = Rejection(
        privacy: exchange.contact.privacy, wasRemoved: remotePublicKey.map(exchange.wasRemoved) == true)
      try? carrier.mux.send(type: CardMessage.barred.rawValue, on: channel) { $0.value(own) }
      carrier.setNeedsFlush()
      return exchange.opened(self, now: now)
    }
    greeting = try? Greeting(decoding: Array(handshake.dropFirst(32)))
    let isolation = exchange.isolation(of: self, now: now)
    isUndecided = isolation == nil && greeting == nil && exchange.restores?.mark != nil
    if !isUndecided { decide(isolation, now) }
  }

  private func decide(_ isolation: Isolation?, _ now: UInt64) {
    (self.isolation, isUndecided) = (isolation, false)
    guard isolation != nil else { return exchange.opened(self, now: now) }
    exchange.isolate(self)
    review(now: now)
  }

  /// Checks again whether the peer must stay isolated. Call it every second while the peer is isolated.
  package func review(now: UInt64) { if !isClosed { exchange.review(self, now: now) } }

  /// Records why the peer is isolated, and notifies the operator the first time.
  ///
  /// - Parameter needsOperator: false for what any stranger can cause, which must not make a node unhealthy.
  func report(_ reason: NodeStatus.Reason, _ text: String, needsOperator: Bool = true) {
    if finding == nil { exchange.onNotice("This node waits for " + text, reason.rawValue) }
    finding = (NodeWait(reason, text), needsOperator)
  }

  private func carries(_ type: CardMessage) -> Bool {
    switch isolation {
    case nil: !isUndecided
    case .clone: type == .run || type == .heldBack
    case .otherCluster: type == .restoreMark || type == .offer
    }
  }

  private func received(_ type: UInt64, _ payload: ArraySlice<UInt8>, _ now: UInt64) throws(ProtomuxError) {
    guard isOpen, !isClosed, let type = CardMessage(rawValue: type) else { return }
    if isUndecided {
      if type == .barred { standing = .barred }
      if type == .offer { offer = try? Offer(message: Array(payload)) }
      decide(exchange.restores?.isOfOtherCluster(self) == true ? .otherCluster : nil, now)
    }
    guard carries(type) else { return }
    (hasAdmitted, heardTime) = (type != .barred, now)
    switch type {
    case .remembered, .fresh:
      try receiveCards(payload, areFresh: type == .fresh, now)
      if type == .fresh { hasSentCards = true }
    case .barred:
      if standing == .equal { standing = .barred }
      rejection = (try? Rejection(decoding: Array(payload))) ?? Rejection()
      exchange.onCompany()
    case .offer where standing == .stranger:
      if let links = (try? Offer(message: Array(payload)))?.links, !links.isEmpty { shownLinks = links }
    case _ where standing != .equal: break
    case .privacyUnknown: (isPrivacyUnknown, hasSentCards) = (payload.first != 0, false)
    case .signatures:
      // The limit is generous: a signature has 64 bytes, and a registry three views.
      guard payload.count <= 4_096 else { return }
      signatures = Array(payload)
      exchange.onCompany()
    case .offer:
      guard var new = try? Offer(message: Array(payload)) else { return }
      if new.links.isEmpty { new.links = offer?.links ?? [] }
      let isFirst = Swift.exchange(&offer, with: new) == nil
      if isolation == nil { exchange.noteCompany(now) } else if isFirst { review(now: now) }
    case .run: exchange.clones?.received(payload, from: self, now: now)
    case .heldBack:
      var reader = Reader(payload.span.bytes)
      isHoldingBack = true
      if let length = try? reader.uint() { exchange.clones?.heldBack(by: self, withLength: length) }
    case .clock:
      var reader = Reader(payload.span.bytes)
      let isFirst = Swift.exchange(&clock, with: (try? reader.uint()).map { (min($0, 1 << 50), now) }) == nil
      if isFirst { exchange.onClock() }
    case .uses: (try? LastUses(decoding: Array(payload))).map { exchange.onUses($0, self) }
    case .serverKeys: (try? ServerKeys(decoding: Array(payload))).map { exchange.onServerKeys($0, self) }
    case .restoreMark: restoreMark = restoreMark ?? (try? RestoreMark(decoding: Array(payload)))
    case .voteRequest:
      var reader = Reader(payload.span.bytes)
      // A request without a readable number of hops still counts here.
      exchange.receivedVoteRequest(hops: (try? reader.uint()) ?? 0, from: self, now: now)
    case .question:
      exchange.noteVoteRequest(now: now)
      var reader = Reader(payload.span.bytes)
      guard let question = try? reader.uint(), let answer = exchange.makeAnswer(question) else { return }
      send(.answer) { $0.value(answer) }
    case .answer:
      (answer, questionTime) = (try? Freshness.Answer(decoding: Array(payload)), nil)
      exchange.onAnswer(now)
    case .relayedQuestion:
      (try? QuorumReadRelay.Question(decoding: Array(payload))).map { exchange.received($0, from: self, now: now) }
    case .relayedAnswer: (try? QuorumReadRelay.Answer(decoding: Array(payload))).map { exchange.received($0, now: now) }
    }
  }

  func ask(_ question: UInt64, now: UInt64) {
    questionTime = questionTime ?? now
    send(.question) { $0.uint(question) }
  }

  /// Whether the peer answers quorum reads in time. A connection that drops all packets stays open for a minute.
  func isResponsive(_ now: UInt64) -> Bool {
    isOpen && standing == .equal && now < (questionTime ?? now) + Self.answerMilliseconds
  }

  private func receiveCards(_ payload: ArraySlice<UInt8>, areFresh: Bool, _ now: UInt64) throws(ProtomuxError) {
    let cards: [SealedCard]
    do {
      var reader = Reader(payload.span.bytes)
      cards = try reader.array(minimumSize: SealedCard.minimumSize)
    } catch {
      throw .decoding(error)
    }
    for card in cards {
      known[card.writer] = card.sequence
      exchange.received(card, isNews: areFresh, now: now) { [self] in
        checkedCount += 1
        return checkedCount <= exchange.settings.maximumCheckCount
      }
    }
  }

  /// A peer that has turned this node away gets the offer only for new links, which may prove that this node is an indexer.
  func send(_ offer: Offer) {
    guard isOpen, !isClosed, standing != .stranger, carries(.offer),
      case let before = Swift.exchange(&sentOffer, with: offer),
      standing == .equal ? before != offer : before?.links != offer.links
    else { return }
    var new = offer
    if offer.links == before?.links { new.links = [] }
    // An offer that does not fit into a frame is dropped: peers would not accept so long a chain of links anyway.
    try? carrier.mux.send(type: CardMessage.offer.rawValue, on: channel) { $0.raw(new.message) }
    carrier.setNeedsFlush()
  }

  /// Sends a message, provided that both sides admit each other and the peer's isolation allows the type.
  package func send(_ type: CardMessage, _ payload: (inout Writer) -> Void) {
    guard isOpen, !isClosed, standing == .equal, carries(type) else { return }
    try? carrier.mux.send(type: type.rawValue, on: channel, encode: payload)
    carrier.setNeedsFlush()
  }

  /// Sends a fresh card between two renewals, unless the other side has one of that node.
  func pass(on card: SealedCard) {
    guard takesCards, known[card.writer] == nil else { return }
    known[card.writer] = card.sequence
    send([card], as: .fresh)
  }

  func send(_ table: CardTable, now: UInt64) {
    checkedCount = 0
    guard takesCards else { return }
    if Swift.exchange(&hasSentPrivacyUnknown, with: exchange.isPrivacyUnknown) != exchange.isPrivacyUnknown {
      send(.privacyUnknown) { $0.bool(exchange.isPrivacyUnknown) }
    }
    if greeting != nil { send(.clock) { $0.uint(exchange.clock()) } }
    // Forget what peers know about writers that this node has forgotten.
    known = known.filter { table[$0.key] != nil }
    var batches: [CardMessage: [SealedCard]] = [:]
    for writer in table.writers {
      guard let entry = table[writer], known[writer].map({ $0 < entry.card.sealed.sequence }) != false else { continue }
      let isNews = entry.heardTime.map { $0 + exchange.settings.renewalMilliseconds >= now } == true
      batches[isNews ? .fresh : .remembered, default: []].append(entry.card.sealed)
      known[writer] = entry.card.sealed.sequence
    }
    for type in [CardMessage.remembered, .fresh] { batches[type].map { send($0, as: type) } }
    // The keys go with every round, since a peer takes them only once it knows the sender and their owners as members.
    if !exchange.serverKeys.isEmpty { send(.serverKeys) { $0.value(exchange.serverKeys) } }
  }

  private var takesCards: Bool { isOpen && !isClosed && standing != .stranger && carries(.fresh) }

  private func send(_ cards: [SealedCard], as type: CardMessage) {
    // A list that does not fit into a frame is dropped: no registry needs thousands of cards.
    try? carrier.mux.send(type: type.rawValue, on: channel) { $0.array(cards) }
    carrier.setNeedsFlush()
  }
}

/// The types of the channel's messages.
package enum CardMessage: UInt64 {
  /// Cards from an earlier run, or of nodes that were heard of some time ago.
  case remembered = 0
  /// Cards written a moment ago.
  case fresh = 1
  /// An `Offer`. If it has no links, the links of the previous offer still apply.
  case offer = 2
  /// The sender is private and does not admit the receiver. A `Rejection`; release 0.6.0 sends no payload.
  case barred = 3
  /// `Autobase.toldSignatures`.
  case signatures = 4
  /// The number of a `QuorumRead`.
  case question = 5
  /// A `Freshness.Answer`.
  case answer = 6
  /// A `QuorumReadRelay.Question`.
  case relayedQuestion = 7
  /// A `QuorumReadRelay.Answer`.
  case relayedAnswer = 8
  /// A number of hops, and a `CloneCheck.Notice`.
  case run = 9
  /// A `RestoreMark`.
  case restoreMark = 10
  /// The sender's time, in milliseconds since 1970.
  case clock = 11
  /// `LastUses`.
  case uses = 12
  /// Tells a suspected clone that it is isolated, and how long its log is at the sender.
  case heldBack = 13
  /// Somebody waits for a signature. The payload is the number of nodes that may still pass the request on.
  case voteRequest = 14
  /// The `ServerKeys` that operators have named for the present members.
  case serverKeys = 15
  /// A `bool`: whether the sender cannot tell if the database is private. False until the first such message.
  case privacyUnknown = 16
}
