/// Reads blocks and the siblings on their path to the root, to answer many requests in one transaction.
///
/// Use it only on the thread of its log, inside one transaction of the log's context.
public struct BlockServer {
  private let state: AreaState

  /// Creates a server for the default state of a log, as the open transaction sees it.
  public init(_ log: Hypercore) throws { state = try log.mainState }

  /// The block at `index` in its stored form, or nil.
  public func block(_ index: UInt64) throws -> [UInt8]? { try state.block(at: index) }

  /// The first blocks of a range, until they have `byteCount` bytes, with their proof under the tree of `length` blocks. Nil if
  /// a block or a node is missing.
  package func section(_ range: Range<UInt64>, length: UInt64, byteCount: Int) throws -> Section? {
    var (blocks, size) = ([ArraySlice<UInt8>](), 0)
    for index in range where size < byteCount {
      guard let block = try block(index) else { return nil }
      blocks.append(block[...])
      size += block.count
    }
    do {
      let proof = try RangeProof.nodes(of: range.prefix(blocks.count), length: length, from: state)
      return Section(first: range.lowerBound, blocks: blocks, proof: proof)
    } catch MerkleError.missingNode {
      return nil
    }
  }

  /// Appends the siblings on the path up from a block to `nodes`, starting with the sibling of its leaf.
  ///
  /// - Throws: ``MerkleError/nodesOutOfBounds`` when the path leads out of the log, ``MerkleError/missingNode(_:)``.
  public func siblings(ofBlock index: UInt64, count: UInt64, into nodes: inout [TreeNode]) throws {
    let head = 2 * state.length
    var index = 2 * index
    for _ in 0..<count {
      let sibling = FlatTree.sibling(index)
      index = FlatTree.parent(index)
      guard !FlatTree.contains(index, head) else { throw MerkleError.nodesOutOfBounds }
      nodes.append(try state.requiredNode(at: sibling))
    }
  }
}
