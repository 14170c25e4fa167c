import AutobaseOrder
import ByteCoding

/// What a node did to the views of the application.
enum ViewEffect {
  /// Nothing: the node is a vote, or does not count.
  case none
  /// It brought the views to these lengths, by blocks that depend only on the values before it.
  case blocks(lengths: [UInt64])
  /// Not known, or more than that. For example, the node changed the members.
  case other
}

/// Blocks of nodes that are being ordered again. They stay as long as the same values follow each other as before, which
/// they do when only votes have moved.
struct KeptBlocks {
  /// The nodes with values, in their previous order.
  private(set) var nodes: ArraySlice<(node: Checkout, lengths: [UInt64])>
  /// The lengths of the views after the nodes applied so far. The blocks after them are not in use.
  private(set) var lengths: [UInt64]

  init(_ nodes: [(node: Checkout, lengths: [UInt64])], lengths: [UInt64]) {
    self.nodes = nodes[...]
    self.lengths = lengths
  }

  /// Takes the blocks of a node into use again.
  ///
  /// - Returns: false if another node came next in the previous order.
  mutating func use(_ node: Node) -> Bool {
    guard let next = nodes.first, next.node == Checkout(key: node.writer.key, length: node.length) else { return false }
    nodes.removeFirst()
    lengths = next.lengths
    return true
  }
}

extension Autobase {
  /// Undoes the last `count` nodes. Their blocks in the views may stay until ``dropKeptBlocks()``.
  func undo(_ count: Int) throws {
    guard count > 0 else { return }
    let undone = tip.undo(count)
    let length = tip.systemLength
    // An application that works ahead expects to get every batch that was announced.
    guard !undone.isEmpty, !(application is any ForesightedApplication), length <= system.length else {
      return try truncate(to: length)
    }
    try writing {
      try system.view.truncate(to: length)
      try system.reset()
    }
    let isSameCore = userViews.allSatisfy { view in
      guard let index = view.mappedIndex, index < info.views.count else { return view.length == 0 }
      return info.views[index].key == view.systemKey && info.views[index].length <= view.length
    }
    guard isSameCore, info.encryptionLength == encryption.length else { return try truncate(to: length) }
    round.kept = KeptBlocks(undone, lengths: userViews.map { info.length(of: $0) })
  }

  /// Removes the kept blocks that are not in use again. Call this before a view is changed or read.
  func dropKeptBlocks() throws {
    guard let kept = round.kept else { return }
    round.kept = nil
    for (view, length) in zip(userViews, kept.lengths) { try view.truncate(to: length) }
  }

  /// The lengths of the views after the nodes applied so far.
  var appliedLengths: [UInt64] { round.kept?.lengths ?? userViews.map(\.length) }
}
