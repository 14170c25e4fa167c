/// The parts of a log that only an earlier head proves, because no stored nodes lead from them to the present head
/// (docs/internals/adr/0013).
///
/// The roots of an earlier head are the left siblings on one path through the present tree. A proof of one root
/// contains all larger roots, so the unconnected part of a head is a single range at its end.
extension Hypercore {
  /// The ranges of entries that are not connected to the head, ascending.
  package func unconnectedRanges() throws -> [Range<UInt64>] {
    try read { _ in try mainState.unconnectedRanges() }
  }

  /// The unconnected roots of the newest earlier heads, as far as blocks are stored below them.
  package func unconnectedRoots(headCount: Int) throws -> [UInt64] {
    try read { _ in
      let main = try mainState
      return try main.earlierHeads().heads.suffix(headCount).flatMap { head in
        try FlatTree.Roots(from: 0, to: head.length).filter {
          try main.levelsToHead(from: $0) > 0 && !main.blockIndexes(FlatTree.blocks(below: $0), limit: 1).isEmpty
        }
      }
    }
  }

  /// The number of siblings with which a proof connects a node to the head; 0 if the node is connected.
  package func levelsToHead(from index: UInt64) throws -> UInt64 {
    try read { _ in try mainState.levelsToHead(from: index) }
  }

  /// Checks the proof of a stored node, and stores the siblings that connect the node to the head.
  ///
  /// - Throws: ``MerkleError`` when the proof is invalid, ``SessionError/frozen``, or an error of the storage.
  package func applyLink(_ proof: Proof) throws -> EarlierOutcome {
    try write("apply") {
      if core.record.isFrozen { throw SessionError.frozen }
      let main = try mainState
      var batch = MerkleBatch(main.tree)
      guard proof.fork == main.fork, let top = try batch.applyTree(proof), let known = try main.node(at: top.index)
      else { return .stale }
      guard known == top else { throw MerkleError.checksumMismatch(index: top.index) }
      for node in batch.nodes {
        guard let stored = try main.node(at: node.index), stored != node else { continue }
        // A hash covers only the sum of the sizes below it. Only different hashes prove two histories.
        if stored.hash == node.hash { throw MerkleError.checksumMismatch(index: node.index) }
        return .conflict(try freeze(contradictedAt: node.index))
      }
      try main.store([], nodes: batch.nodes)
      return .stored
    }
  }

  /// Deletes a part of one of the ``unconnectedRanges()``: at most `limit` blocks or, when no block is left, the nodes
  /// and the earlier heads.
  ///
  /// - Returns: how many blocks it deleted.
  @discardableResult
  package func dropUnconnected(_ range: Range<UInt64>, limit: Int) throws -> Int {
    try write("clear") {
      let main = try mainState
      guard try main.unconnectedRanges().contains(range) else { return 0 }
      let blocks = try main.blockIndexes(range, limit: limit)
      if let last = blocks.last {
        try main.clear(range.lowerBound..<last + 1)
        return blocks.count
      }
      // A draft or a former log whose head lies in the range keeps its roots that way.
      for dependent in try context.storage.dependents(of: main.id) {
        guard let end = dependent.dependency?.length, range.lowerBound < end, end <= range.upperBound else { continue }
        try context.state(dependent.id).adopt(range.lowerBound..<end, from: main)
      }
      context.touch(main)
      main.recent.removeAll()
      main.nodeDeletionCount &+= 1
      try context.storage.deleteEntries(range, in: main.id)
      var known = try main.earlierHeads()
      known.heads.removeAll { range.contains($0.length - 1) }
      try main.setEarlier(known)
      return 0
    }
  }

  /// Forgets the earlier heads that prove no block which the present head does not prove.
  package func dropIdleHeads() throws {
    guard try context.read({ try !mainState.earlierHeads().heads.isEmpty }) else { return }
    try write("clear") {
      let main = try mainState
      for range in try main.unconnectedRanges() where try main.blockIndexes(range, limit: 1).isEmpty {
        try dropUnconnected(range, limit: 1)
      }
      var known = try main.earlierHeads()
      let needed = try main.unconnectedHeads(upTo: main.length)
      known.heads.removeAll { !needed.contains($0.length) }
      try main.setEarlier(known)
    }
  }
}

extension AreaState {
  /// The number of levels from a node up to the nearest ancestor that pairs of stored nodes connect to a root.
  func levelsToHead(from index: UInt64) throws -> UInt64 {
    guard var top = tree.roots.first(where: { FlatTree.contains($0.index, index) })?.index else { return 0 }
    while top != index, let left = FlatTree.leftChild(top), let right = FlatTree.rightChild(top),
      try node(at: left) != nil, try node(at: right) != nil
    {
      top = index < top ? left : right
    }
    return FlatTree.depth(top) - FlatTree.depth(index)
  }

  /// The lengths of the earlier heads that have an unconnected root.
  func unconnectedHeads(upTo length: UInt64) throws -> [UInt64] {
    try earlierHeads().heads.map(\.length).filter { try $0 < length && unconnectedRange(ofHead: $0) != nil }
  }

  fileprivate func unconnectedRanges() throws -> [Range<UInt64>] {
    var ranges: [Range<UInt64>] = []
    for head in try earlierHeads().heads {
      guard var range = try unconnectedRange(ofHead: head.length) else { continue }
      // The roots of a shorter head may lie below an unconnected root of a longer head.
      while let last = ranges.last, last.upperBound > range.lowerBound {
        range = min(last.lowerBound, range.lowerBound)..<range.upperBound
        ranges.removeLast()
      }
      ranges.append(range)
    }
    return ranges
  }

  private func unconnectedRange(ofHead length: UInt64) throws -> Range<UInt64>? {
    let root = try FlatTree.Roots(from: 0, to: length).first { try levelsToHead(from: $0) > 0 }
    return root.map { FlatTree.blocks(below: $0).lowerBound..<length }
  }
}
