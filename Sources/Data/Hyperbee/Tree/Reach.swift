/// Visits all that one version of a bee needs of its log, a little at a time.
///
/// A block may be needed for its key and value, for a tree node that was written with it, or for both.
package struct Reach {
  /// A tree node.
  package struct Node {
    /// The block that holds the node.
    package let sequence: UInt64
    package let entries: [Hyperbee.Entry]
  }

  private let version: UInt64
  private var open: [NodeAddress]

  package init(version: UInt64) {
    (self.version, open) = (version, version < 2 ? [] : [NodeAddress(sequence: version - 1, offset: 0)])
  }

  /// - Returns: nil when all nodes are visited.
  /// - Throws: `LogError.blockNotAvailable`, after which it goes on from the same place.
  package mutating func next(in bee: Hyperbee) throws -> Node? {
    guard let address = open.last else { return nil }
    let tree = bee.at(version).tree
    let node = try tree.load(address)
    let entries = try (0..<node.keys.count).map { try tree.entry(at: node.keys.sequence($0)) }
    open.replaceSubrange((open.count - 1)..., with: node.children)
    return Node(sequence: address.sequence, entries: entries)
  }
}
