import Autobase
import CompactEncoding
import Hypercore
import HypercoreCrypto
import Registry

/// Gives the log of a view the blocks of a signed state. It gets the hashes of the missing ones, and so the length and the tree hash
/// that the view has at the nodes: what operations do depends on the length.
struct AppliedStart {
  private(set) var state = AppliedState()
  private let view: PartialLog
  private let treeHash: Fixed32

  init(_ start: SignedStart) throws {
    (view, treeHash) = (start.view, try Self.tree(of: start.view, fork: 0) { _, _ in }.hash)
    state.digest = Blake2b.hash([treeHash.bytes, start.applied.info.encoded()])
    (state.viewLength, state.membership) = (view.length, AppliedMembers(start.applied))
  }

  /// Whether the log has been in this state, and so can keep its history.
  func isPart(of log: Hypercore) throws -> Bool {
    try log.length >= view.length && log.cut().state <= view.length && log.treeHash(at: view.length) == treeHash
  }

  /// - Parameter log: must be empty.
  func write(to log: Hypercore) throws {
    let tree = try Self.tree(of: view, fork: log.fork, log.store(proven:nodes:))
    try log.adopt(tree, signature: log.verifier.sign(tree, with: log.keyPair))
    if log.contiguousLength < view.length { try log.setCut(Cut(start: view.length, state: view.length)) }
  }

  private static func tree(
    of view: PartialLog, fork: UInt64, _ store: ([StoredBlock], [TreeNode]) throws -> Void
  ) throws -> MerkleTree {
    var tree = MerkleTree(fork: fork)
    try view.forEachRun { pieces in
      var (blocks, nodes) = ([StoredBlock](), [TreeNode]())
      for piece in pieces {
        switch piece {
        case .gap(let node): try tree.append(root: node, creating: &nodes)
        case .block(let index, let block):
          blocks.append(StoredBlock(index: index, bytes: block[...]))
          try tree.append(root: TreeNode(block: block, at: index), creating: &nodes)
        }
      }
      try store(blocks, nodes)
    }
    return tree
  }
}
