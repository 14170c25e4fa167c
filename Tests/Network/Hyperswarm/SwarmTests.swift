import ByteCoding
import HyperDHT
import HypercoreCrypto
import Hyperswarm
import TestSupport
import Testing

@testable import SimulationKit

/// Swarms over real handshakes and streams, with a virtual clock and network.
@Suite struct SwarmTests {
  private final class Net {
    let scheduler = Scheduler()
    let network: Network
    let datagrams: DatagramNetwork
    private(set) var hosts: [DatagramHost] = []

    init(seed: UInt64, dhtNodeCount: Int) throws {
      network = Network(scheduler, SeededGenerator(seed: seed))
      datagrams = DatagramNetwork(scheduler, network, SeededGenerator(seed: ~seed))
      try datagrams.startDHT(count: dhtNodeCount)
    }

    func add(topic: Fixed32?) -> DatagramHost {
      let machine = hosts.count
      let host = DatagramHost(machine, datagrams) { [datagrams] in datagrams.serverSettings(machine) }
      hosts.append(host)
      host.start()
      host.act { $0.serve(topic: topic) }
      return host
    }

    /// Lets time pass, and returns early with true when the condition holds.
    @discardableResult
    func run(milliseconds: UInt64, until isDone: () -> Bool = { false }) throws -> Bool {
      for _ in 0..<milliseconds / 10 where !isDone() { try scheduler.run(until: scheduler.now + 10_000) }
      return isDone()
    }
  }

  private let topic = Blake2b.hash(Array("a topic".utf8))

  /// The open connections, each by a value that both of its ends share.
  private func connections(_ host: DatagramHost) -> [[UInt8]] {
    host.member?.streams.filter { $0.state == .open }.map(\.outcome.handshakeHash) ?? []
  }

  @Test func nodesThatDialEachOtherAtOnceKeepTheSameConnection() throws {
    var crossings = 0
    for seed in 0..<1_000 as Range<UInt64> {
      let net = try Net(seed: seed, dhtNodeCount: 1)
      let hosts = [net.add(topic: nil), net.add(topic: nil)]
      try net.run(milliseconds: 5_000)
      net.network.delay = 1_000...150_000
      var dials = [0, 0]
      var heard: [Set<[UInt8]>] = [[], []]
      for (index, host) in hosts.enumerated() {
        host.member?.onEvent = { event in
          switch event {
          case .dialled: dials[index] += 1
          case .opened(let stream): stream.send([1])
          case .message(let stream, _): heard[index].insert(stream.outcome.handshakeHash)
          case .closed: break
          }
        }
        host.act { $0.swarm.found(hosts[1 - index].keyPair.publicKey, now: $0.now) }
      }
      try net.run(milliseconds: 12_000)
      let kept = connections(hosts[0])
      try #require(kept.count == 1 && kept == connections(hosts[1]), "seed \(seed)")
      #expect(heard.allSatisfy { $0.contains(kept[0]) }, "seed \(seed)")
      if dials.allSatisfy({ $0 > 0 }) { crossings += 1 }
    }
    #expect(crossings > 900)
  }

  /// The peer that returns does not look for the other one, so only the attempts of that one count.
  @Test(arguments: [30, 47, 100, 333, 700] as [UInt64]) func peerThatComesBackIsFoundWithinFifteenSeconds(
    after: UInt64
  ) throws {
    let net = try Net(seed: after, dhtNodeCount: 5)
    let (first, second) = (net.add(topic: topic), net.add(topic: topic))
    #expect(try net.run(milliseconds: 10_000) { connections(first).count == 1 })
    second.stop()
    try net.run(milliseconds: after * 1_000)
    second.start()
    second.act { $0.serve(topic: nil) }
    #expect(try net.run(milliseconds: 15_000) { connections(second).count == 1 })
  }

  @Test(arguments: 0..<8 as Range<UInt64>) func restartedPeerReplacesTheConnectionThatItHasForgotten(
    seed: UInt64
  ) throws {
    let net = try Net(seed: seed, dhtNodeCount: 5)
    let (first, second) = (net.add(topic: topic), net.add(topic: topic))
    try net.run(milliseconds: seed < 4 ? 10_000 : 60_000)
    second.stop()
    second.start()
    second.act { $0.serve(topic: topic) }
    #expect(
      try net.run(milliseconds: 3_000) { connections(first).count == 1 && connections(first) == connections(second) })
  }

  @Test func topicIsAnnouncedAgainWhenTheOnlyDHTNodeRestarts() throws {
    let net = try Net(seed: 1, dhtNodeCount: 1)
    let first = net.add(topic: topic)
    try net.run(milliseconds: 500_000)
    net.datagrams.dhtNodes[0].stop()
    net.datagrams.dhtNodes[0].start()
    try net.run(milliseconds: 10_000)
    let second = net.add(topic: topic)
    #expect(try net.run(milliseconds: 5_000) { connections(first).count == 1 && connections(second).count == 1 })
  }

  @Test func hundredNodesOfATopicAllFindAPeerWithinTwoSeconds() throws {
    let net = try Net(seed: 1, dhtNodeCount: 10)
    let hosts = (0..<100).map { _ in net.add(topic: topic) }
    #expect(try net.run(milliseconds: 2_000) { hosts.allSatisfy { !connections($0).isEmpty } })
  }
}
