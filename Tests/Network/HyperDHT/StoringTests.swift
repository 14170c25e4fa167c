import ByteCoding
import DHTRPC
import HyperDHT
import HypercoreCrypto
import TestSupport
import Testing

/// What a node stores for others, and when it refuses.
struct StoringTests {
  private var generator = SeededGenerator(seed: 5)
  private let topic = Fixed32([UInt8](repeating: 0x54, count: 32))!
  private let relays = (1...5).map { Stranger.address("10.0.0.\($0):1000") }

  @Test mutating func topicNamesItsPeersAndTheFirstThreeRelays() throws {
    let stranger = Stranger(Stranger.node())
    #expect(try stranger.ask(.lookup, target: topic)?.value == nil)
    let pair = KeyPair(using: &generator)
    #expect(try stranger.announce(topic, pair, relays: relays))
    // Count, the record as it is, bump.
    let record = PeerRecord(publicKey: pair.publicKey, relayAddresses: Array(relays.prefix(3)))
    let reply = try #require(try stranger.ask(.lookup, target: topic))
    #expect(reply.value == [1] + record.encoded() + [0])
    #expect(reply.token != nil)
    // The same peer with other relays replaces itself.
    #expect(try stranger.announce(topic, pair))
    #expect(try stranger.lookup(topic)?.peers == [PeerRecord(publicKey: pair.publicKey)])
    // No server has announced the topic as its key.
    #expect(try stranger.ask(.findPeer, target: topic)?.value == nil)
  }

  @Test mutating func lookupNamesTwentyOfMany() throws {
    let stranger = Stranger(Stranger.node())
    let pairs = (0..<50).map { _ in KeyPair(using: &generator) }
    for pair in pairs { #expect(try stranger.announce(topic, pair)) }
    var seen: Set<Fixed32> = []
    for _ in 0..<40 {
      let peers = try #require(try stranger.lookup(topic)?.peers.map(\.publicKey))
      #expect(peers.count == 20 && Set(peers).count == 20)
      seen.formUnion(peers)
    }
    #expect(seen == Set(pairs.map(\.publicKey)))
  }

  @Test mutating func keyIsFoundOnceItsOwnerAnnouncesIt() throws {
    let stranger = Stranger(Stranger.node())
    let pair = KeyPair(using: &generator)
    let target = DHTTarget.of(pair.publicKey)
    #expect(try stranger.ask(.findPeer, target: target)?.value == nil)
    #expect(try stranger.announce(target, pair))
    let record = PeerRecord(publicKey: pair.publicKey)
    #expect(try stranger.ask(.findPeer, target: target)?.value == record.encoded())
    #expect(try stranger.lookup(target)?.peers == [record])

    let signable = try stranger.signable(target)
    let message = signable.message(peer: record, unannounce: true, keyPair: pair)
    let answer = try stranger.ask(.unannounce, target: target, value: message.encoded(), token: signable.token)
    #expect(answer?.token == nil && answer?.closerNodes == [])
    #expect(try stranger.ask(.findPeer, target: target)?.value == nil)
    #expect(try stranger.lookup(target) == nil)
  }

  @Test mutating func announcementNeedsTokenAndSignatureForThisNode() throws {
    let stranger = Stranger(Stranger.node())
    let pair = KeyPair(using: &generator)
    let peer = PeerRecord(publicKey: pair.publicKey)
    let signable = try stranger.signable(topic)
    let good = signable.message(peer: peer, keyPair: pair).encoded()
    #expect(try stranger.ask(.announce, target: topic, value: good) == nil)
    for change: (inout AnnounceSignable) -> Void in [
      { $0.nodeID = Fixed32() }, { $0.target = Fixed32() }, { $0.token = Fixed32() },
    ] {
      var other = signable
      change(&other)
      let message = other.message(peer: peer, keyPair: pair).encoded()
      #expect(try stranger.ask(.announce, target: topic, value: message, token: signable.token) == nil)
    }
    let forged = signable.message(peer: peer, keyPair: KeyPair(using: &generator)).encoded()
    #expect(try stranger.ask(.announce, target: topic, value: forged, token: signable.token) == nil)
    #expect(try stranger.ask(.announce, target: topic, value: [1, 2, 3], token: signable.token) == nil)
    #expect(try stranger.lookup(topic) == nil)
    #expect(try stranger.ask(.announce, target: topic, value: good, token: signable.token) != nil)
    // A token is good for one host.
    let other = Stranger(stranger.node, at: "70.0.0.2:1000")
    #expect(try other.ask(.announce, target: topic, value: good, token: signable.token)?.error == 2)
  }

  @Test mutating func secretRenewsAnnouncementOnceThenTheNextOneDoes() throws {
    var stranger = Stranger(Stranger.node())
    let pair = KeyPair(using: &generator)
    let first = Fixed32.random(using: &generator)
    let second = DHTTarget.of(first)
    #expect(try stranger.announce(topic, pair, refresh: DHTTarget.of(second)))
    func renew(_ secret: Fixed32) throws -> Bool {
      let token = try stranger.signable(topic).token
      let message = AnnounceMessage(peer: nil, refresh: secret)
      return try stranger.ask(.announce, target: topic, value: message.encoded(), token: token) != nil
    }
    #expect(try !renew(first))
    stranger.now += 20 * 60_000
    #expect(try renew(second))
    #expect(try !renew(second))
    stranger.now += 20 * 60_000
    #expect(try stranger.lookup(topic)?.peers.count == 1)
    #expect(try renew(first))
  }

  @Test mutating func announcementsAreForgottenAfterHalfAnHour() throws {
    var stranger = Stranger(Stranger.node())
    let pair = KeyPair(using: &generator)
    let target = DHTTarget.of(pair.publicKey)
    #expect(try stranger.announce(topic, pair))
    #expect(try stranger.announce(target, pair))
    stranger.now += 13 * 60_000
    stranger.node.advance(to: stranger.now)
    #expect(try stranger.lookup(topic) != nil)
    #expect(try stranger.ask(.findPeer, target: target)?.value != nil)
    stranger.now += 15 * 60_000
    stranger.node.advance(to: stranger.now)
    #expect(try stranger.lookup(topic) == nil)
    #expect(try stranger.ask(.findPeer, target: target)?.value == nil)
  }

  @Test mutating func bumpIsKeptUnlessItIsFarInTheFuture() throws {
    let start: UInt64 = 1_759_152_000_000
    let stranger = Stranger(Stranger.node { $0.unixTimeAtStart = start })
    for (bump, kept) in [
      (start, start), (start + 120_000, start), (start + 30_000, start + 30_000), (5, start + 30_000),
    ] {
      #expect(try stranger.announce(topic, KeyPair(using: &generator), bump: bump))
      #expect(try stranger.lookup(topic)?.bump == kept)
    }
  }

  @Test mutating func newestMutableValueStays() throws {
    let stranger = Stranger(Stranger.node())
    let pair = KeyPair(using: &generator)
    let target = DHTTarget.of(pair.publicKey)
    func put(_ seq: UInt64, _ text: String, at place: Fixed32? = nil, by signer: KeyPair? = nil) throws -> DHTResponse?
    {
      let value = MutableValue(seq: seq, value: Array(text.utf8), keyPair: signer ?? pair)
      let message = MutablePutMessage(publicKey: pair.publicKey, content: value)
      return try stranger.ask(
        .mutablePut, target: place ?? target, value: message.encoded(), token: stranger.signable(target).token)
    }
    func get(_ seq: UInt8 = 0) throws -> MutableValue? {
      try stranger.ask(.mutableGet, target: target, value: [seq])?.value.map { try MutableValue(decoding: $0) }
    }
    #expect(try get() == nil)
    #expect(try put(1, "a")?.error == 0)
    #expect(try put(1, "a")?.error == 0)
    #expect(try put(1, "b")?.error == ValueErrorCode.versionReused)
    #expect(try put(0, "b")?.error == ValueErrorCode.versionTooLow)
    #expect(try put(2, "c")?.error == 0)
    #expect(try put(3, "d", by: KeyPair(using: &generator)) == nil)
    #expect(try put(3, "d", at: topic) == nil)
    #expect(try put(3, String(repeating: "x", count: 1001))?.error == 1)
    #expect(try get()?.value == Array("c".utf8))
    #expect(try get()?.isSigned(by: pair.publicKey) == true)
    #expect(try get(2) != nil)
    #expect(try get(3) == nil)
  }

  @Test func immutableValueIsStoredUnderItsHash() throws {
    let stranger = Stranger(Stranger.node())
    func put(_ value: [UInt8], at target: Fixed32) throws -> DHTResponse? {
      try stranger.ask(.immutablePut, target: target, value: value, token: stranger.signable(target).token)
    }
    let value = Array("value".utf8)
    #expect(try put(value, at: topic) == nil)
    #expect(try put(value, at: DHTTarget.of(value))?.error == 0)
    #expect(try stranger.ask(.immutableGet, target: DHTTarget.of(value))?.value == value)
    #expect(try stranger.ask(.immutableGet, target: topic)?.value == nil)
    let long = [UInt8](repeating: 1, count: 1001)
    #expect(try put(long, at: DHTTarget.of(long))?.error == 1)
  }

  @Test func nodeWithoutIdStoresNothing() throws {
    let stranger = Stranger(
      Stranger.node {
        $0.dht.publicAddress = nil
        $0.dht.isPersistent = false
      })
    for command in PeerCommand.allCases where ![.handshake, .holepunch].contains(command) {
      #expect(try stranger.ask(command, target: topic, value: [0])?.error == 1)
    }
  }

  @Test mutating func fullTableForgetsTheOldest() throws {
    let stranger = Stranger(
      Stranger.node {
        $0.storeLimits.announcementCount = 10
        $0.storeLimits.valueCount = 10
      })
    var topics: [Fixed32] = []
    for number in 0..<35 {
      let pair = KeyPair(using: &generator)
      topics.append(.random(using: &generator))
      #expect(try stranger.announce(topics[number], pair))
      #expect(try stranger.announce(DHTTarget.of(pair.publicKey), pair))
      let value = [UInt8(number)]
      _ = try stranger.ask(
        .immutablePut, target: DHTTarget.of(value), value: value, token: stranger.signable(topic).token)
    }
    let known = try topics.map { try stranger.lookup($0) != nil }
    #expect(known.filter { $0 }.count == 15)
    #expect(known.suffix(15).allSatisfy { $0 })
    let values = try (0..<35).filter {
      try stranger.ask(.immutableGet, target: DHTTarget.of([UInt8($0)]))?.value != nil
    }
    #expect(values == Array(20..<35))
  }

  @Test mutating func hostPaysForSignatureChecks() throws {
    var stranger = Stranger(Stranger.node { $0.costPerSecond = 5 })
    let pairs = (0..<25).map { _ in KeyPair(using: &generator) }
    let taken = try pairs.filter { try stranger.announce(topic, $0) }
    #expect(taken.count == 20)
    #expect(try Stranger(stranger.node, at: "71.0.0.9:1").announce(topic, pairs[24]))
    stranger.now += 1000
    #expect(try pairs.filter { try stranger.announce(topic, $0) }.count == 5)
  }
}
