extension FlatTree {
  /// The roots of a log of `length` blocks, left to right: the largest full subtrees that cover its leaves.
  @inlinable
  public static func fullRoots(length: UInt64) -> [UInt64] {
    var roots: [UInt64] = []
    roots.reserveCapacity(length.nonzeroBitCount)
    for root in Roots(from: 0, to: length) { roots.append(root) }
    return roots
  }

  /// The largest full subtrees that cover the blocks `from` to `to`, left to right. Iterating does not allocate.
  ///
  /// From 0 they are the roots of a log of `to` blocks. From any other length they are the nodes that extend a log of
  /// `from` blocks to `to` blocks, in this order.
  @frozen
  public struct Roots: Sequence, IteratorProtocol, Sendable {
    @usableFromInline var position: UInt64
    @usableFromInline let end: UInt64

    /// Creates the sequence of subtrees that cover the blocks `from` (inclusive) to `to` (exclusive).
    @inlinable
    public init(from: UInt64, to: UInt64) {
      position = from
      end = to
    }

    /// The index of the next subtree, or nil at the end.
    @inlinable
    public mutating func next() -> UInt64? {
      guard position < end else { return nil }
      // A subtree can start only where its size divides the position, and must fit into the rest.
      let fits = UInt64(63 - (end - position).leadingZeroBitCount)
      let aligned = position == 0 ? 63 : UInt64(position.trailingZeroBitCount)
      let leaves: UInt64 = 1 << Swift.min(fits, aligned)
      defer { position += leaves }
      return 2 &* position &+ leaves &- 1
    }
  }

  /// The nodes that a log gains when it grows from `from` to `to` blocks, inner nodes included. Empty when the log
  /// starts empty or does not grow.
  ///
  /// The order is that of a climb from the last root of the shorter log to the root above it, each sibling before its
  /// parent, then the remaining roots.
  public static func patch(from: UInt64, to: UInt64) -> [UInt64] {
    guard from > 0, from < to else { return [] }
    var nodes: [UInt64] = []
    var last = fullRoots(length: from).last
    for root in fullRoots(length: to) where rightSpan(root) >= 2 * from {
      if leftSpan(root) >= 2 * from {
        nodes.append(root)
      } else if var node = last {
        while node != root {
          let other = sibling(node)
          if other > node { nodes.append(other) }
          node = parent(node)
          nodes.append(node)
        }
      }
      last = nil
    }
    return nodes
  }

  /// The inner nodes that span a cut at `length` blocks. A truncation to that length deletes them, and every node from
  /// index `2·length` on.
  public static func innerNodes(across length: UInt64) -> [UInt64] {
    guard length > 0 else { return [] }
    var nodes: [UInt64] = []
    var node = 2 * length - 2
    while true {
      if contains(node, 2 * length), node < 2 * length { nodes.append(node) }
      if leftSpan(node) == 0 && rightSpan(node) >= 2 * length { return nodes }
      node = parent(node)
    }
  }
}
