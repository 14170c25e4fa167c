/// A bounded cache of decoded tree nodes, shared by a bee and its snapshots.
///
/// It holds nodes of one epoch of the log; readers at another epoch do not use it. There are two generations. When the
/// young one is full, it replaces the old one. A hit in the old one copies the node to the young one.
final class NodeCache {
  /// The bee's log, if it is of that kind.
  var distant: (any DistantLog)?
  private(set) var epoch: UInt64 = 0
  private let generationCapacity: Int
  private var young: [NodeAddress: BTreeNode] = [:]
  private var old: [NodeAddress: BTreeNode] = [:]
  /// Keys that searches have read, by their blocks. Each version has new nodes near the root, but with mostly the same keys.
  private var keys: [UInt64: [UInt8]] = [:]

  /// - Parameter capacity: the maximum number of nodes, at least 2.
  init(capacity: Int) { generationCapacity = max(1, capacity / 2) }

  /// Drops all nodes unless they belong to `epoch`.
  func move(to epoch: UInt64) {
    guard epoch != self.epoch else { return }
    self.epoch = epoch
    young = [:]
    old = [:]
    keys = [:]
  }

  func key(at sequence: UInt64, read: () throws -> [UInt8]) rethrows -> [UInt8] {
    if let key = keys[sequence] { return key }
    let key = try read()
    if keys.count >= min(generationCapacity, 128) { keys.removeAll(keepingCapacity: true) }
    keys[sequence] = key
    return key
  }

  func node(at address: NodeAddress) -> BTreeNode? {
    if let node = young[address] { return node }
    guard let node = old[address] else { return nil }
    insert(node, at: address)
    return node
  }

  func insert(_ node: BTreeNode, at address: NodeAddress) {
    if young.count >= generationCapacity {
      old = young
      young = [:]
    }
    young[address] = node
  }
}
