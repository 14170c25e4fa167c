import Autobase
import CompactEncoding
import HypercoreCrypto
import Registry
import RegistryNode
import TestSupport

/// Several nodes of one registry, which exchange their logs only when a test asks them to.
final class RegistryCluster {
  private(set) var nodes: [RegistryStore] = []

  /// Creates a registry with this many indexers.
  init(_ count: Int) throws {
    nodes.append(try RegistryStore(seed: 1))
    while nodes.count < count {
      let node = try join()
      try nodes[0].append(.addWriter(WriterKey(node.key)))
      try settle()
    }
  }

  /// Adds a node that is not a writer yet.
  func join() throws -> RegistryStore {
    let node = try RegistryStore(seed: UInt8(nodes.count + 1), of: nodes[0])
    nodes.append(node)
    return node
  }

  /// Adds the node of an existing store.
  func join(_ store: Store) throws -> RegistryStore {
    let node = try RegistryStore(in: store)
    nodes.append(node)
    return node
  }

  subscript(index: Int) -> RegistryStore { nodes[index] }

  /// Lets the chosen nodes exchange logs and acknowledge until there is nothing new; by default, all nodes.
  func settle(_ chosen: [Int]? = nil) throws {
    let group = (chosen ?? Array(nodes.indices)).map { nodes[$0] }
    for round in 0..<200 {
      for node in group {
        for other in nodes where other !== node {
          // A node passes on all logs that it has, including those of other writers.
          guard group.contains(where: { $0 === other }) else { continue }
          for writer in try other.node.base.status().writers { try node.receive(writer.key, from: other) }
        }
        try node.node.base.advance()
      }
      // The nodes take turns: if all of them always answered at the same moment, they would never agree.
      let turn = (0..<group.count).map { group[($0 + round) % group.count] }
      guard try turn.contains(where: { try $0.node.base.acknowledge() }) else { return }
    }
    throw CommandError("the nodes do not come to rest")
  }
}

extension RegistryStore {
  var key: Fixed32 { node.localKey ?? Fixed32() }
  /// The node's local key in the form that the tools print.
  var name: String { KeyIdentifier.encode(key) }

  func admin(_ arguments: String...) throws -> Command.Result { try store.run("registry-admin", arguments) }
}
