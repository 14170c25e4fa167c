import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import Protomux
import TestSupport
import Testing

@testable import Replication

/// What nodes still exchange of a log whose writer signed two histories.
@Suite struct FrozenLogTests {
  /// A store with the log, and its replication.
  private struct Node {
    let log: Hypercore
    let replicator: StoreReplicator
    var core: CoreReplicator? { replicator.core(log.discoveryKey) }

    init(_ keyPair: KeyPair? = nil, policy: DownloadPolicy = .everything) throws {
      let store = try Corestore.inMemory()
      let key = Manifest(publicKey: testKeyPair(7).publicKey).key
      log = try store.get(key: key, manifest: nil, keyPair: keyPair)
      replicator = StoreReplicator(store: store)
      replicator.activate(log, policy: policy)
    }

    /// Connects two nodes until both have nothing more to say.
    func meet(_ other: Node) throws {
      let wire = TestWire(replicator, other.replicator)
      for now in stride(from: 0 as UInt64, through: 20_000, by: 1_000) {
        try wire.run(now: now) { for node in [self, other] { node.replicator.flush() } }
        for node in [self, other] { node.replicator.expire(at: now) }
      }
      try wire.cut()
    }
  }

  /// The writer with its first history, and the same writer after it was set back and went on in another way.
  private func histories() throws -> (first: Node, second: Node) {
    let (first, second) = (try Node(testKeyPair(7)), try Node(testKeyPair(7)))
    try first.log.append(testBlocks(0..<40))
    try second.log.append(testBlocks(0..<32))
    try second.log.append(testBlocks(32..<40, "other"))
    return (first, second)
  }

  private func expectFirstHistory(_ log: Hypercore) throws {
    #expect(log.length == 40 && log.contiguousLength == 40)
    for (index, block) in testBlocks(0..<40).enumerated() { #expect(try log.get(UInt64(index)) == block) }
  }

  /// A node has the head of a log with two histories, but not its last blocks. Peers that have frozen the log go on
  /// sending them.
  @Test func blocksOfTheOwnHistoryStillArrive() throws {
    for noticesTheSecond in [true, false] {
      let (first, second) = try histories()
      let (full, sparse) = (try Node(), try Node(policy: .head))
      try full.meet(first)
      try sparse.meet(first)
      #expect(sparse.log.length == 40 && sparse.log.contiguousLength == 0)
      // A peer that has frozen the log no longer shows its head to others.
      for node in noticesTheSecond ? [sparse, full] : [full, sparse] { try node.meet(second) }
      #expect(full.log.isFrozen || noticesTheSecond)
      #expect(sparse.log.isFrozen == noticesTheSecond)
      sparse.core?.downloadPolicy = .everything
      // This peer has the blocks that both histories share, and others that do not fit.
      try sparse.meet(second)
      #expect(sparse.log.contiguousLength == 32 && sparse.log.length == 40)
      try sparse.meet(full)
      try expectFirstHistory(sparse.log)
    }
  }

  /// A new node needs the founder's log even if its peers have frozen it.
  @Test func newNodesGetTheLogOfAFrozenPeer() throws {
    let (first, second) = try histories()
    let (full, new) = (try Node(), try Node())
    try full.meet(first)
    try full.meet(second)
    #expect(full.log.isFrozen)
    try new.meet(full)
    try expectFirstHistory(new.log)
  }

  /// Peers that do not know the log's key get nothing.
  @Test func theKeyMustBeProved() throws {
    let node = try Node(testKeyPair(7))
    try node.log.append(testBlocks(0..<3))
    let carrier = TestCarrier()
    let hash = [UInt8](repeating: 9, count: 64)
    carrier.stream = node.replicator.attach(carrier, role: .responder, handshakeHash: hash, now: 0)
    var stranger = Protomux()
    let key = PairKey(FrozenBlocks.protocolName, node.log.discoveryKey.bytes)
    _ = try stranger.open(key, handshake: FrozenHandshake(capability: Fixed32(), length: 0).encoded())
    #expect(throws: ProtomuxError.self) { for frame in stranger.takeFrames() { try carrier.receive(frame) } }
  }
}
