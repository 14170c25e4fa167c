import ByteCoding
import DHTRPC
import HyperDHT
import HypercoreCrypto
import Testing

/// Peers that know nothing but a topic.
@Suite struct TopicTests {
  private let topic = Blake2b.hash([Array("a topic".utf8)])

  /// All of them look before any is announced, and the second look finds the others.
  @Test func peersThatBeginTogetherFindEachOther() throws {
    let net = Testnet(seed: 1, count: 8)
    let peers = (0..<5).map { _ in (member: net.add(), pair: net.keyPair()) }
    net.run(for: 3_000)
    for (member, pair) in peers { net.act(member) { _ = $0.join(topic, as: pair, now: $1) } }
    let keys = Set(peers.map(\.pair.publicKey))
    func isComplete(_ peer: (member: Testnet.Member, pair: KeyPair)) -> Bool {
      peer.member.found[topic] == keys.subtracting([peer.pair.publicKey])
    }
    #expect(net.run(for: 2_000) { peers.allSatisfy(isComplete) })
  }

  @Test func newPeerIsFoundByThoseThatSearchAgain() throws {
    let net = Testnet(seed: 2, count: 4)
    let (old, new) = (net.add(), net.add())
    let (first, second) = (net.keyPair(), net.keyPair())
    net.act(old) { _ = $0.join(topic, as: first, now: $1) }
    net.run(for: 120_000)
    net.act(new) { _ = $0.join(topic, as: second, now: $1) }
    #expect(net.run(for: 2_000) { new.found[topic] == [first.publicKey] })
    // The new peer connects to the old one at once, so the next search can take its time.
    #expect(net.run(for: 720_000) { old.found[topic] == [second.publicKey] })
  }

  @Test func peerThatHasLeftIsNotFound() throws {
    let net = Testnet(seed: 3, count: 6)
    let (member, reader) = (net.add(), net.add())
    net.act(member) { _ = $0.join(topic, as: net.keyPair(), now: $1) }
    net.run(for: 60_000)
    net.act(member) { $0.leave(topic, now: $1) }
    #expect(net.run(for: 5_000) { member.left == [topic] })
    net.act(reader) { _ = $0.join(topic, now: $1) }
    net.run(for: 60_000)
    #expect(reader.found.isEmpty && reader.failedRounds.isEmpty)
    // A reader is announced nowhere.
    net.act(reader) { $0.leave(topic, now: $1) }
    #expect(reader.left == [topic])
  }

  @Test func searchWithoutNodesFailsAndGoesOn() throws {
    let net = Testnet(seed: 4, count: 1)
    net.members[0].isDown = true
    let member = net.add()
    net.act(member) { _ = $0.join(topic, as: net.keyPair(), now: $1) }
    #expect(net.run(for: 60_000) { member.failedRounds.count >= 2 })
    #expect(member.failedRounds.allSatisfy { $0 == .noNodes })
    net.restart(net.members[0])
    let other = net.add()
    let pair = net.keyPair()
    net.act(other) { _ = $0.join(topic, as: pair, now: $1) }
    #expect(net.run(for: 120_000) { member.found[topic] == [pair.publicKey] })
  }

  @Test func firstRoundClearsWhatAnEarlierRunHasLeft() throws {
    let net = Testnet(seed: 5, count: 30)
    let pair = net.keyPair()
    func distance(_ member: Testnet.Member) -> [UInt8] { zip(member.server.nodeID.bytes, topic.bytes).map(^) }
    let far = try #require(net.members.max { distance($0).lexicographicallyPrecedes(distance($1)) })
    var stranger = Stranger(far.node)
    stranger.now = net.now
    #expect(try stranger.announce(topic, pair) && stranger.lookup(topic)?.peers.count == 1)
    let member = net.add(starts: false) { settings, _ in settings.dht.bootstrapNodes = [far.server] }
    net.act(member) { _ = $0.join(topic, as: pair, now: $1) }
    net.run(for: 5_000)
    stranger.now = net.now
    #expect(try stranger.lookup(topic) == nil)
  }
}
