import CompactEncoding
import Hypercore
import HypercoreCrypto
import Testing

@testable import ModelReplicas
@testable import NodeCore
@testable import RegistryNode

/// Cards of faulty or malicious peers.
@Suite struct CardExchangeTests {
  private let registry = Blake2b.hash([1])

  private func author(_ number: UInt8, name: String = "node", sequence: UInt64 = 0) throws -> CardAuthor {
    let pair = KeyPair(seed: Blake2b.hash([number]))
    return try #require(
      CardAuthor(
        registry: registry, manifest: Manifest(publicKey: pair.publicKey), keyPair: pair,
        server: Blake2b.hash([0, number]),
        name: NodeName(nearest: name), software: "test", operations: [0, 1], sequence: sequence))
  }

  private func write(_ author: inout CardAuthor) throws -> NodeCard {
    let card = author.write()
    return try #require(card)
  }

  /// A changed byte makes a card invalid, and so does another registry.
  @Test func everyByteIsSigned() throws {
    var author = try author(1, name: "anna")
    let card = try write(&author)
    #expect(card.name.description == "anna" && card.operations == [0, 1] && card.sealed.sequence == 1)
    let bytes = card.sealed.encoded()
    #expect(try NodeCard(SealedCard(decoding: bytes), registry: registry) == card)
    #expect(try NodeCard(SealedCard(decoding: bytes), registry: Fixed32()) == nil)
    for index in bytes.indices {
      for change in [1, 0x80, 0xff] as [UInt8] {
        var mangled = bytes
        mangled[index] ^= change
        guard let sealed = try? SealedCard(decoding: mangled) else { continue }
        #expect(NodeCard(sealed, registry: registry) == nil, "byte \(index)")
      }
    }
    for count in 0..<bytes.count { #expect((try? SealedCard(decoding: Array(bytes[..<count]))) == nil) }
  }

  /// A peer that invents nodes can neither fill the memory nor replace the cards of members.
  @Test func strangersAreLimited() throws {
    var settings = CardExchange.Settings()
    settings.maximumStrangerCount = 4
    let exchange = CardExchange(registry: registry, author: nil, settings: settings)
    var members: [CardAuthor] = []
    for number in 100..<110 as Range<UInt8> { members.append(try author(number)) }
    exchange.members = { [members] in Set(members.map(\.writer)) }
    func send(_ author: inout CardAuthor, at now: UInt64, isNews: Bool = true) throws {
      exchange.received(try write(&author).sealed, isNews: isNews, now: now) { true }
    }
    for number in 0..<20 as Range<UInt8> {
      var stranger = try author(number)
      try send(&stranger, at: 1_000)
    }
    #expect(exchange.table.entries.count == 4)
    for index in members.indices { try send(&members[index], at: 1_000) }
    #expect(members.allSatisfy { exchange.presence(of: $0.writer, now: 1_000) == .up })
    #expect(exchange.table.entries.count == 14)
    // Silent strangers are dropped for new ones.
    var late = try author(50)
    try send(&late, at: 60_000)
    #expect(exchange.presence(of: late.writer, now: 60_000) == .up && exchange.table.entries.count == 14)
    // Cards are ignored when a peer sends more than the node can verify.
    var unheard = try author(51)
    exchange.received(try write(&unheard).sealed, isNews: true, now: 200_000) { false }
    #expect(exchange.presence(of: unheard.writer, now: 200_000) == .unknown)
  }

  /// A replayed old card does not prove that its node is online.
  @Test func oldCardsAreIgnored() throws {
    let exchange = CardExchange(registry: registry, author: nil, settings: .init())
    var author = try author(1)
    let cards = try (0..<3).map { _ in try write(&author).sealed }
    func send(_ card: SealedCard, at now: UInt64) { exchange.received(card, isNews: true, now: now) { true } }
    send(cards[2], at: 1_000)
    #expect(exchange.presence(of: author.writer, now: 2_000) == .up)
    for card in cards { send(card, at: 30_000) }
    #expect(exchange.presence(of: author.writer, now: 30_000) == .silent)
  }

  /// The last card of a killed node may reach this node through another peer, after the connection has ended.
  @Test func lastCardOfALostNodeDoesNotShowThatItIsUp() throws {
    let settings = CardExchange.Settings()
    var (table, author) = (CardTable(), try author(1))
    func presence(at now: UInt64) -> NodePresence {
      table.presence(of: author.writer, now: now, listeningSince: 0, settings)
    }
    table.put(try write(&author), isNews: true, now: 19_000)
    #expect(presence(at: 20_000) == .up)
    table.lost(server: Blake2b.hash([0, 1]), now: 20_000)
    #expect(presence(at: 20_000) == .checking)
    table.put(try write(&author), isNews: true, now: 21_500)
    #expect(presence(at: 21_500) == .checking && presence(at: 25_000) == .silent)
    // The next card was written after the connection had ended.
    table.put(try write(&author), isNews: true, now: 23_500)
    #expect(presence(at: 23_500) == .up)
  }

  /// A node that lost its card counter learns the old value from its peers, and counts as online again at once. Two
  /// nodes with the same key must not drive up each other's counter.
  @Test func lostCounterIsRestored() throws {
    let cluster = MemoryCluster(seed: 4)
    try cluster.add()
    try cluster.add()
    cluster.connect(0, 1)
    try cluster.run(600_000)
    let key = try #require(cluster.members[1].node.localKey)
    let before = try #require(cluster.members[0].driver.card(of: key)).sealed.sequence
    #expect(before > 250)
    // The store still has the first card, since the node's description has not changed.
    let store = cluster.members[1].node.store
    try cluster.stop(1)
    try cluster.run(60_000)
    #expect(cluster.members[0].driver.cards.presence(of: key, now: cluster.now) == .silent)
    try cluster.restart(1, store)
    try cluster.run(1_500)
    #expect(cluster.members[0].driver.cards.presence(of: key, now: cluster.now) == .up)
    #expect(try #require(cluster.members[0].driver.card(of: key)).sealed.sequence < before + 10)
  }

  /// Commands do not ask for a majority that needs a silent node.
  @Test func restartedNodeIsNotSilentOnceItHasConnected() throws {
    let cluster = MemoryCluster(seed: 4)
    try cluster.add()
    try cluster.add()
    cluster.connect(0, 1)
    try cluster.run(20_000)
    let (key, store) = (try #require(cluster.members[1].node.localKey), cluster.members[1].node.store)
    func presence(after milliseconds: UInt64) throws -> NodePresence {
      try cluster.run(milliseconds)
      return cluster.members[0].driver.cards.presence(of: key, now: cluster.now)
    }
    try cluster.stop(1)
    #expect(try presence(after: 6_000) == .silent)
    try cluster.restart(1, store)
    #expect(try presence(after: 200) == .checking)
    #expect(try presence(after: 1_300) == .up)
  }

  @Test func namesAreRestrictedToPlainCharacters() {
    for text in ["a", "db-1.example.com", "A_b", String(repeating: "x", count: 48)] { #expect(NodeName(text) != nil) }
    for text in ["", "-a", ".a", "a b", "ü", "a\u{1b}[2J", String(repeating: "x", count: 49)] {
      #expect(NodeName(text) == nil)
      #expect(NodeName(NodeName(nearest: text).description) != nil, "\(text)")
    }
    #expect(NodeName(nearest: "Ann's Mac").description == "Ann-s-Mac")
  }
}
