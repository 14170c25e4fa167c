/// Decides which nodes of a tree a log needs after it has deleted most blocks before a cut (docs/internals/adr/0045).
///
/// A node is *open* if it covers a kept block, or if one of the ``lengths`` falls strictly inside it. The log keeps both
/// children of every open node. That proves each kept block, and each upgrade from one of the lengths or from the cut on.
/// It also keeps the roots at all those lengths, because a length falls inside the parent of each of its roots.
package struct KeptNodes {
  /// All blocks from this one on count as kept, whether they are stored or not.
  private let cut: UInt64
  /// The lengths before the cut whose trees must stay, ascending.
  private let lengths: [UInt64]

  package init(cut: UInt64, lengths: [UInt64]) {
    self.cut = cut
    self.lengths = lengths.sorted()
  }

  /// - Parameter hasBlock: whether a range before the cut has a kept block.
  package func contains(_ index: UInt64, hasBlock: (Range<UInt64>) throws -> Bool) rethrows -> Bool {
    let blocks = FlatTree.blocks(below: FlatTree.parent(index))
    if blocks.upperBound > cut { return true }
    if let next = lengths.first(above: blocks.lowerBound), next < blocks.upperBound { return true }
    return try hasBlock(blocks)
  }
}

extension FlatTree {
  /// The indexes of the blocks that a node covers.
  package static func blocks(below index: UInt64) -> Range<UInt64> { leftSpan(index) / 2..<rightSpan(index) / 2 + 1 }
}

extension Array {
  /// The position of the first element that passes a test which all later elements pass, too.
  func firstPosition(where passes: (Element) -> Bool) -> Int {
    var (low, high) = (0, count)
    while low < high {
      let middle = low + (high - low) / 2
      if passes(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}

extension [UInt64] {
  /// The first number of an ascending list that is greater than `limit`.
  fileprivate func first(above limit: UInt64) -> UInt64? { self[firstPosition { $0 > limit }...].first }
}
