/// Some tree nodes of a log that were read or written lately. The roots of its newest trees are needed again and again.
struct NodeCache {
  /// A node lies in the slot that its index determines, so a newer one may take its place.
  private var slots: [TreeNode?] = []

  private static let slotBits: UInt64 = 6

  private static func slot(_ index: UInt64) -> Int { Int((index &* 0x9e37_79b9_7f4a_7c15) >> (64 - slotBits)) }

  subscript(index: UInt64) -> TreeNode? {
    guard !slots.isEmpty, let node = slots[Self.slot(index)], node.index == index else { return nil }
    return node
  }

  mutating func insert(_ node: TreeNode) {
    if slots.isEmpty { slots = Array(repeating: nil, count: 1 << Self.slotBits) }
    slots[Self.slot(node.index)] = node
  }

  /// Must be called when nodes are deleted, or when another connection may have done so.
  mutating func removeAll() { if !slots.isEmpty { slots = [] } }
}
