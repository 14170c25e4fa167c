/// The address of a tree node: level `offset` of block `sequence`.
struct NodeAddress: Hashable {
  let sequence: UInt64
  let offset: UInt32

  func hash(into hasher: inout Hasher) { hasher.combine(sequence << 8 ^ UInt64(offset)) }
}

/// A stored tree node. It never changes, except that the bytes of its keys are loaded when needed.
final class BTreeNode {
  var keys: KeyList
  let children: [NodeAddress]

  init(keys: KeyList, children: [NodeAddress]) {
    self.keys = keys
    self.children = children
  }

  var isLeaf: Bool { children.isEmpty }
}
