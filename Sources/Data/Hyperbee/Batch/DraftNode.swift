/// A tree node of the newest version that a batch may change.
final class DraftNode {
  var keys: KeyList
  var children: [ChildLink]
  /// Whether the next operation that reaches the node must write it.
  var isChanged: Bool
  /// When an operation last came through the node; see ``LiveTree``.
  var lastUse: UInt32 = 0

  init(keys: KeyList = KeyList(), children: [ChildLink] = []) {
    self.keys = keys
    self.children = children
    isChanged = true
  }

  /// Makes an unchanged copy of a stored node.
  init(_ node: BTreeNode) {
    keys = node.keys
    children = node.children.map { ChildLink($0) }
    isChanged = false
  }

  var isLeaf: Bool { children.isEmpty }
  /// The memory in use, in bytes, with the node itself.
  var size: Int { 96 + keys.size + MemoryLayout<ChildLink>.stride * children.capacity }
}

/// A reference from an inner node to a child.
///
/// The link holds the child's address, so that encoding a node does not have to visit its children.
struct ChildLink {
  var sequence: UInt64
  var offset: UInt32
  /// Where the ``Numbering`` of a batch has the child. It is valid only while ``isPlaced(since:)`` holds.
  var placement: UInt32 = 0
  /// The child, if it is loaded.
  var node: DraftNode?

  init(_ address: NodeAddress) {
    sequence = address.sequence
    offset = address.offset
  }

  /// Makes a link to a new node. The node has no address until an operation numbers it.
  init(new node: DraftNode) {
    sequence = 0
    offset = 0
    self.node = node
  }

  var address: NodeAddress { NodeAddress(sequence: sequence, offset: offset) }

  /// Whether the batch that began at this length of the log has numbered the child. A malformed block may name a later
  /// block, too, but such a child cannot be loaded.
  func isPlaced(since base: UInt64) -> Bool { sequence >= base && node != nil }
}
