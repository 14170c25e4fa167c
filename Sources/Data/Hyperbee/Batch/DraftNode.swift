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
    children = node.children.map { .stored($0) }
    isChanged = false
  }

  var isLeaf: Bool { children.isEmpty }
  /// The memory in use, in bytes, with the object that refers to the node.
  var size: Int { 128 + keys.size + 16 * children.capacity }
}

/// A reference from an inner node to a child.
enum ChildLink {
  case stored(NodeAddress)
  case loaded(Child)

  init(new node: DraftNode) { self = .loaded(Child(new: node)) }

  /// The child, if it was loaded.
  var loaded: Child? { if case .loaded(let child) = self { child } else { nil } }

  var address: NodeAddress {
    switch self {
    case .stored(let address): address
    case .loaded(let child): child.address
    }
  }
}

/// A loaded child with its address.
///
/// Nodes and the lists of nodes to write share these objects, so a new address is visible to all of them.
final class Child {
  var sequence: UInt64
  var offset: Int
  let node: DraftNode

  init(_ node: DraftNode, at address: NodeAddress) {
    sequence = address.sequence
    offset = Int(address.offset)
    self.node = node
  }

  /// Makes a reference to a new node. It has no address until an operation numbers it.
  init(new node: DraftNode) {
    sequence = 0
    offset = 0
    self.node = node
  }

  var address: NodeAddress { NodeAddress(sequence: sequence, offset: UInt32(clamping: offset)) }
}
