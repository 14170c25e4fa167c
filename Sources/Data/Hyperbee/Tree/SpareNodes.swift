package import Hypercore

/// A log that is often truncated by a few blocks, and tells by how many, so that a bee can keep most of its tree in memory.
package protocol RewindingLog: ReadableLog {
  /// How many leading blocks have stayed the same since an epoch; 0 if that is not known.
  func unchangedLength(since epoch: UInt64) -> UInt64
}

/// The parts of a ``LiveTree`` that are still valid after a truncation: the subtrees and keys in the remaining blocks.
///
/// The nodes above them have to be read again, and take them back then.
struct SpareNodes {
  private var subtrees: [NodeAddress: DraftNode] = [:]
  private var keys: [UInt64: (node: DraftNode, index: Int)] = [:]

  init() {}

  /// Takes apart a tree, which nobody may use afterwards.
  init(of root: DraftNode, before length: UInt64) {
    var outdated = [root]
    while let node = outdated.popLast() {
      for index in 0..<node.keys.count where node.keys.isLoaded(index) && node.keys.sequence(index) < length {
        keys[node.keys.sequence(index)] = (node, index)
      }
      for link in node.children {
        guard let child = link.node else { continue }
        if link.sequence < length { subtrees[link.address] = child } else { outdated.append(child) }
      }
      node.children = []
    }
  }

  var roots: [DraftNode] { Array(subtrees.values) }

  /// Frees the outdated nodes, which are kept only for their keys.
  mutating func dropKeys() { keys = [:] }

  /// The key that a block holds, if it is among the spare ones.
  func key(at sequence: UInt64) -> [UInt8]? { keys[sequence].flatMap { $0.node.keys[$0.index].bytes } }

  /// Makes a node of a tree from one that was just read, with those of its subtrees that are spare.
  mutating func node(_ stored: BTreeNode) -> DraftNode {
    let node = DraftNode(stored)
    for (index, address) in stored.children.enumerated() where !subtrees.isEmpty {
      node.children[index].node = subtrees.removeValue(forKey: address)
    }
    return node
  }
}
