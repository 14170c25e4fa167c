import Corestore
import Hypercore
import TestSupport
import Testing

@testable import Replication

/// A process is not woken more often because it replicates more logs.
@Suite struct SharedTimeTests {
  private let directory = TemporaryDirectory()
  private let network = TestNetwork(seed: 1)

  /// Twenty logs of one store. Each has a few of its blocks, and a peer that has all.
  private func sparseLogs() throws -> [TestNode] {
    let store = try Corestore(directory: directory.path)
    return try (1...20 as ClosedRange<UInt8>).map { number in
      let source = network.add(try TestNode(testKeyPair(number)))
      try source.append(testBlocks(0..<900 + 8 * Int(number)))
      let node = network.add(try TestNode(nil, key: source.log.key, store: store))
      node.replicator.downloadPolicy = .ranges([5..<6])
      try network.connect(source, node)
      try network.run(milliseconds: 1_000)
      return node
    }
  }

  @Test func logsLookTogetherForWhatAnotherProcessHasStored() throws {
    let nodes = try sparseLogs()
    let other = try Corestore(directory: directory.path).get(name: "other")
    let start = (network.now / 1_000 + 1) * 1_000
    var wakeTimes: [UInt64] = []
    for now in start..<start + 1_000 {
      let due = nodes.filter { $0.replicator.nextDeadline ?? .max <= now }
      if !due.isEmpty { wakeTimes.append(now - start) }
      for node in due { node.replicator.expire(at: now) }
      // Each log notices the commits at other moments.
      if now % 20 == 0 { try other.append([[1]]) }
      let replicator = nodes[Int(now % 20)].replicator
      replicator.advance(to: now)
      replicator.logChanged()
    }
    #expect(wakeTimes == [100, 200, 300, 400, 500, 600, 700, 800, 900])
  }

  @Test func logsRetryTogetherWhileAnotherProcessWrites() throws {
    let nodes = try sparseLogs()
    let start = network.now
    try Corestore(directory: directory.path).write {
      for node in nodes {
        node.replicator.downloadPolicy = .ranges([7..<8])
        node.replicator.flush()
      }
      try network.run()
      let retryTimes = nodes.compactMap { $0.replicator.storeFailure?.retry }
      #expect(retryTimes.count == nodes.count)
      #expect(retryTimes.allSatisfy { $0 > start && $0 % 10 == 0 })
    }
    try network.run(milliseconds: 1_000)
    for node in nodes { #expect(try node.log.has(7)) }
  }
}
