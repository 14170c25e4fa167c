import Autobase
import CompactEncoding
import Hypercore
import Registry
import Testing

@testable import ModelReplicas
@testable import NodeCore
@testable import RegistryNode

/// A change of the indexers must not wait for releases that never name the new core.
@Suite struct ExcuseTests {
  @Test func onlyACardFromBeforeTheVersionsOfModelsExcuses() throws {
    let cluster = try MemoryCluster(seed: 45, of: nil, count: 2)
    let (node, log) = (cluster.members[0].node, try #require(cluster.members[1].node.base.local))
    let isExcused = try #require(node.base.isExcusedFromHandovers)
    #expect(try node.card(of: log.key) != nil && !isExcused(log.key))
    #expect(!isExcused(Fixed32()), "a member without a card")
    var author = try CardAuthor(
      registry: node.base.key, manifest: #require(log.manifest), keyPair: #require(log.keyPair), server: Fixed32(),
      name: NodeName(nearest: "old"), software: "0.1.0", operations: [0, 1, 2, 3], sequence: 0)
    let card = author?.write()
    _ = try node.save([#require(card)])
    #expect(isExcused(log.key))
  }
}
