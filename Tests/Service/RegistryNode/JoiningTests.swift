import Autobase
import CompactEncoding
import HypercoreCrypto
import Protomux
import Registry
import RegistryNode
import Replication
import Testing

/// A node becomes a writer while it is connected to a node of another program. That program opens a writer's log only
/// when the log is offered, and rejects offers until it knows the writer.
@Suite struct JoiningTests {
  /// The other program's node, which rejects everything.
  private final class Stranger {
    private let near = MemoryCluster.End()
    private let far = MemoryCluster.End()
    private let log: [UInt8]

    init(_ joiner: MemoryCluster.Member, now: UInt64) throws {
      log = discoveryKey(of: try #require(joiner.node.localKey)).bytes
      near.stream = joiner.driver.replicator.attach(
        near, role: .initiator, handshakeHash: [UInt8](repeating: 7, count: 64), now: now)
    }

    /// The number of offers of the joiner's log since the last call.
    func takeOffers(now: UInt64) throws -> Int {
      var count = 0
      for frame in near.mux.takeFrames() {
        try far.mux.receive(frame)
        while let event = far.mux.nextEvent() {
          guard case .offered(let key) = event else { continue }
          if key.identifier == log { count += 1 }
          far.mux.reject(key)
        }
      }
      try near.receive(far.mux.takeFrames(), now: now)
      return count
    }
  }

  @Test func newWriterIsOfferedAtOnce() throws {
    let cluster = MemoryCluster(seed: 11)
    let founder = try cluster.add()
    let joiner = try cluster.add()
    cluster.connect(0, 1)
    let stranger = try Stranger(joiner, now: cluster.now)
    func offers(within milliseconds: UInt64) throws -> Int {
      var count = 0
      for _ in 0..<milliseconds / 50 {
        try cluster.run(50)
        count += try stranger.takeOffers(now: cluster.now)
      }
      return count
    }
    // While nothing changes, rejected offers are repeated less and less often.
    #expect(try offers(within: 200_000) < 15)
    #expect(try offers(within: 10_000) <= 1)
    let key = try #require(joiner.node.localKey)
    try founder.node.base.append(RegistryOperation.addWriter(WriterKey(key)).encoded())
    founder.driver.committed(at: cluster.now)
    #expect(try offers(within: 2_000) >= 3)
    #expect(joiner.node.base.isWritable)
    #expect(try offers(within: 200_000) < 15)
  }
}
