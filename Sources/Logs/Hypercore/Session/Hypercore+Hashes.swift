package import ByteCoding

/// Deletes the tree nodes that a compacted log does not need, by the rule of ``KeptNodes``.
///
/// The caller goes through the entries before the cut in ascending steps, each in a transaction of its own. The tree is
/// sound after every step, because a node goes together with its sibling, and not before its children.
extension Hypercore {
  /// A kept block would have lost its proof, or had none. The step has changed nothing.
  package struct UnprovableBlock: Error {
    package let log: Fixed32
    package let index: UInt64
  }

  /// The number of leading entries that the log reads from another log, which therefore deletes them.
  package func borrowedLength() throws -> UInt64 { try read { _ in try mainState.borrowedLength } }

  /// The nodes that ``dropNodes(in:)`` would delete.
  package func needlessNodes(in step: Range<UInt64>) throws -> [UInt64] {
    try read { _ in
      let main = try mainState
      // A node whose parent reaches beyond the step waits for the step of its sibling.
      let kept = KeptNodes(
        cut: min(try main.storedCut().start, main.length, step.upperBound), lengths: try lengthsToKeep(main))
      let waiting = try FlatTree.Roots(from: 0, to: step.lowerBound).filter { try main.node(at: $0) != nil }
      let blocks = try main.blockIndexes(step)
      func hasBlock(_ range: Range<UInt64>) throws -> Bool {
        let next = blocks[blocks.firstPosition { $0 >= range.lowerBound }...].first
        if let next, next < range.upperBound { return true }
        guard range.lowerBound < step.lowerBound else { return false }
        return try !main.blockIndexes(range.lowerBound..<step.lowerBound, limit: 1).isEmpty
      }
      return try (waiting + main.nodeIndexes(step)).filter {
        try FlatTree.entry(of: $0) >= main.borrowedLength && !kept.contains($0, hasBlock: hasBlock)
      }
    }
  }

  /// Deletes the needless nodes of a step, and the entries that become empty.
  ///
  /// - Returns: how many nodes it deleted.
  /// - Throws: ``UnprovableBlock``, which rolls the transaction back.
  package func dropNodes(in step: Range<UInt64>) throws -> Int {
    try write("clear") {
      let main = try mainState
      let needless = try needlessNodes(in: step)
      guard !needless.isEmpty else { return 0 }
      try main.deleteNodes(needless)
      // A node before the step can only be a part of the proofs of blocks below its parent, and any of those shows the loss.
      let earlier = try needless.filter { FlatTree.entry(of: $0) < step.lowerBound }.flatMap {
        try main.blockIndexes(FlatTree.blocks(below: FlatTree.parent($0)), limit: 1)
      }
      if let index = try main.firstUnprovable(of: earlier + main.blockIndexes(step)) {
        throw UnprovableBlock(log: key, index: index)
      }
      return needless.count
    }
  }

  /// The lengths before the cut whose trees something still uses.
  private func lengthsToKeep(_ main: AreaState) throws -> [UInt64] {
    // A new peer first gets the tree of the prologue, and then the nodes from there to the head.
    var lengths = [main.borrowedLength, core.verifier.prologue?.length ?? 0]
    lengths += try main.earlierHeads().heads.map(\.length)
    for dependent in try context.storage.dependents(of: main.id) {
      lengths.append(dependent.dependency?.length ?? 0)
      guard dependent.name == nil, let record = try context.storage.core(dependent.core) else { continue }
      lengths.append(try context.core(record).verifier.prologue?.length ?? 0)
    }
    return lengths
  }
}

extension AreaState {
  /// Deletes nodes of entries without a block.
  fileprivate func deleteNodes(_ indexes: [UInt64]) throws {
    context.touch(self)
    let unwanted = Set(indexes)
    var runs: [Range<UInt64>] = []
    for entry in Set(indexes.map(FlatTree.entry(of:))).sorted() {
      if let last = runs.last, last.upperBound == entry {
        runs[runs.count - 1] = last.lowerBound..<entry + 1
      } else {
        runs.append(entry..<entry + 1)
      }
    }
    for run in runs {
      let rest = try storage.nodeIndexes(run, in: id).filter { !unwanted.contains($0) }
        .compactMap { try storage.node($0, in: id) }
      // Every node of an entry covers the entry's block, so an entry with a block has no needless node.
      guard try storage.blockIndexes(run, in: id, limit: 1).isEmpty else {
        preconditionFailure("the nodes of a stored block are kept")
      }
      try storage.deleteEntries(run, in: id)
      try storage.putNodes(rest, in: id)
    }
    recent.removeAll()
    nodeDeletionCount &+= 1
  }

  /// The first of some blocks whose stored nodes do not hash to a root of the head or of an earlier head.
  fileprivate func firstUnprovable(of blocks: [UInt64]) throws -> UInt64? {
    var proven = Set(tree.roots.map(\.index))
    for head in try earlierHeads().heads { proven.formUnion(FlatTree.Roots(from: 0, to: head.length)) }
    return try blocks.first { block in
      guard var node = try self.node(at: 2 * block) else { return true }
      // A block that fails ends the search, so the nodes on its way need not be taken out of the set again.
      while proven.insert(node.index).inserted {
        guard let sibling = try self.node(at: FlatTree.sibling(node.index)),
          let parent = try self.node(at: FlatTree.parent(node.index)),
          // Sizes that overflow are damage, like a wrong hash.
          parent == (try? TreeNode(parentOf: node, untrusted: sibling))
        else { return true }
        node = parent
      }
      return false
    }
  }
}
