import ByteCoding
import Corestore
import Hypercore
import Hyperdrive

/// Copies parts of a log from one store to another, with the hashes and the signed head that prove them.
struct LogCopy {
  let source: Hypercore
  let target: Hypercore

  /// Nil if the first store lacks the log.
  init?(_ key: Fixed32, from store: Corestore, to other: Corestore) throws {
    guard try store.has(key: key) else { return nil }
    source = try store.get(key: key)
    _ = try source.update()
    target = try other.get(key: key, manifest: source.manifest, keyPair: nil)
  }

  /// Copies blocks into the target's database. Returns false if the source lacks any, or has another history.
  func copyBlocks(_ range: Range<UInt64>) throws -> Bool {
    if try range.isEmpty || target.has(range) { return true }
    guard try source.has(range), try copyHashes(range) else { return false }
    for start in stride(from: range.lowerBound, to: range.upperBound, by: 64) {
      var blocks: [StoredBlock] = []
      for index in (start..<range.upperBound).prefix(64) where try !target.has(index) {
        guard let bytes = try source.soundBlock(index) else { return false }
        blocks.append(StoredBlock(index: index, bytes: bytes[...]))
      }
      try target.context.write(durability: .relaxed) { try target.store(blocks, nodes: []) }
    }
    return true
  }

  /// The same without the bytes of the blocks, for a caller that has them in a file.
  func copyHashes(_ range: Range<UInt64>) throws -> Bool {
    do {
      try source.reading { try target.context.write(durability: .relaxed) { try copyTree(range) } }
      return true
    } catch is MerkleError { return false } catch SessionError.frozen { return false }
  }

  private func copyTree(_ range: Range<UInt64>) throws {
    let (tree, known) = (try source.currentTree(), try target.currentTree())
    guard range.upperBound <= tree.length else { throw MerkleError.missingNode(2 * tree.length) }
    guard known.length == 0 || known.fork == tree.fork else { throw MerkleError.forkNotVerifiable }
    func head(from start: UInt64) throws -> Proof {
      try source.proof(for: ProofRequest(upgrade: .init(start: start, length: tree.length - start), manifest: true))
    }
    // An error rolls the transaction back, so that a conflict does not freeze the log.
    func require(_ isStored: Bool) throws { if !isStored { throw MerkleError.treeModified } }
    if known.length == 0 {
      try target.adopt(tree, signature: source.head().signature)
    } else if known.length < tree.length {
      try require((try? head(from: known.length)).map(target.apply) ?? (target.applyLater(head(from: 0)) == .stored))
    }
    let new = try nodes(of: range, length: tree.length).filter { node in
      let present = try target.treeNode(at: node.index)
      try require(present ?? node == node)
      return present == nil
    }
    try target.store([], nodes: new)
    if tree.length < known.length, try !target.provesUpgrade(from: tree.length) {
      try require(target.applyEarlier(head(from: 0)) == .stored)
    }
  }

  /// The leaves of a range, all nodes above them, and the siblings that prove them.
  private func nodes(of range: Range<UInt64>, length: UInt64) throws -> [TreeNode] {
    var nodes = try RangeProof.nodes(of: range, length: length, from: source)
    var seen = Set(nodes.map(\.index))
    for block in range {
      var index = 2 * block
      while FlatTree.entry(of: index) < length, seen.insert(index).inserted {
        nodes.append(try source.requiredNode(at: index))
        index = FlatTree.parent(index)
      }
    }
    return nodes.sorted { $0.index < $1.index }
  }
}

extension Content {
  /// Whether a store keeps such a content in a file of its own.
  var isLarge: Bool { fitsFiles && blob.byteLength >= Self.ownFileByteCount }
}
