/// Some tree nodes and blocks of a log that were read or written lately. The roots of its newest trees are needed again and
/// again, and a node reads each new block several times: to order it, for its signatures, and for each peer.
///
/// Each lies in the slot that its index determines, so a newer one may take its place.
struct RecentEntries {
  private var nodes: [TreeNode?] = []
  private var blocks: [(index: UInt64, bytes: [UInt8])?] = []

  private static let slotBits: UInt64 = 6
  private static let maximumBlockSize = 2_048

  private static func slot(_ index: UInt64) -> Int { Int((index &* 0x9e37_79b9_7f4a_7c15) >> (64 - slotBits)) }

  func node(at index: UInt64) -> TreeNode? {
    guard !nodes.isEmpty, let node = nodes[Self.slot(index)], node.index == index else { return nil }
    return node
  }

  func block(at index: UInt64) -> [UInt8]? {
    guard !blocks.isEmpty, let block = blocks[Self.slot(index)], block.index == index else { return nil }
    return block.bytes
  }

  mutating func insert(_ node: TreeNode) {
    if nodes.isEmpty { nodes = Array(repeating: nil, count: 1 << Self.slotBits) }
    nodes[Self.slot(node.index)] = node
  }

  /// - Parameter block: one that this process has hashed, or checked against its hash.
  mutating func insert(_ block: [UInt8], at index: UInt64) {
    guard block.count <= Self.maximumBlockSize else { return }
    if blocks.isEmpty { blocks = Array(repeating: nil, count: 1 << Self.slotBits) }
    blocks[Self.slot(index)] = (index, block)
  }

  /// Takes over what belongs to a range of blocks that was copied from another state.
  mutating func insert(_ range: Range<UInt64>, from other: RecentEntries) {
    for case let node? in other.nodes where range.contains(FlatTree.entry(of: node.index)) { insert(node) }
    for case let block? in other.blocks where range.contains(block.index) { insert(block.bytes, at: block.index) }
  }

  /// Must be called when nodes or blocks are deleted, or when another connection may have done so.
  mutating func removeAll() { if !nodes.isEmpty || !blocks.isEmpty { self = RecentEntries() } }
}
