import IndexEncoder

/// A position in a tree, which moves in one direction through a range.
///
/// The front, the item directly ahead of the cursor, is a subtree, a key, or nothing at the end. Only nodes on the
/// edges of the range need to compare keys.
struct TreeCursor {
  /// The item directly ahead of the cursor.
  enum Front {
    case subtree(NodeAddress)
    /// A key, by the block that holds it.
    case key(UInt64)
  }

  struct Frame {
    let node: BTreeNode
    /// The remaining positions: 2i is child i, 2i + 1 is key i.
    var positions: Range<Int>
    /// The position whose child contains the lower or upper bound, −1 for none.
    let lowerEdge: Int
    let upperEdge: Int
  }

  let tree: Tree
  private let range: KeyRange
  private let reverse: Bool
  private var frames: [Frame] = []
  /// How many more entries a tree of this version can have. Bounds the walk through a malformed tree.
  private var budget: UInt64

  init(_ tree: Tree, range: KeyRange, reverse: Bool = false) throws {
    self.tree = tree
    self.range = range
    self.reverse = reverse
    budget = tree.version
    if let root = try tree.root() { try push(root, isLower: true, isUpper: true) }
  }

  /// The number of nodes that the cursor is inside of. The height below the front is the tree's height minus this.
  var depth: Int { frames.count }

  /// The front; nil at the end. Leaves finished nodes.
  mutating func front() -> Front? {
    while let frame = frames.last {
      guard let position = reverse ? frame.positions.last : frame.positions.first else {
        frames.removeLast()
        continue
      }
      if position & 1 == 1 { return .key(frame.node.keys.sequence(position >> 1)) }
      if frame.node.isLeaf {
        skip()
        continue
      }
      return .subtree(frame.node.children[position >> 1])
    }
    return nil
  }

  /// Moves past the front without entering it.
  mutating func skip() {
    let top = frames.count - 1
    let positions = frames[top].positions
    frames[top].positions = reverse ? positions.dropLast() : positions.dropFirst()
  }

  mutating func enter() throws {
    let top = frames.count - 1
    let frame = frames[top]
    let position = reverse ? frame.positions.upperBound - 1 : frame.positions.lowerBound
    guard frames.count < Tree.maximumHeight else { throw tree.tooHigh }
    let node = try tree.node(at: frame.node.children[position >> 1])
    skip()
    try push(node, isLower: frame.lowerEdge == position, isUpper: frame.upperEdge == position)
  }

  /// Moves past the next key and returns the block that holds it; nil at the end.
  mutating func next() throws -> UInt64? {
    while let front = front() {
      switch front {
      case .subtree: try enter()
      case .key(let key):
        guard budget > 0 else {
          throw BeeError.invalidBlock(
            sequence: tree.version - 1, reason: "the tree has more key-value pairs than the log has blocks")
        }
        budget -= 1
        skip()
        return key
      }
    }
    return nil
  }

  /// The bytes of the key at the front. Its node keeps them.
  func keyInFront() throws -> [UInt8] {
    guard let frame = frames.last else { preconditionFailure("there is a key in front") }
    let position = reverse ? frame.positions.upperBound - 1 : frame.positions.lowerBound
    return try tree.key(position >> 1, of: frame.node)
  }

  private mutating func push(_ node: BTreeNode, isLower: Bool, isUpper: Bool) throws {
    frames.append(try Self.frame(node, of: tree, in: range, isLower: isLower, isUpper: isUpper))
  }

  /// The part of a node that lies in a range. `isLower` and `isUpper` say which of the bounds may lie within the node.
  static func frame(_ node: BTreeNode, of tree: Tree, in range: KeyRange, isLower: Bool, isUpper: Bool) throws -> Frame
  {
    var lower = 0
    var upper = 2 * node.keys.count + 1
    var lowerEdge = -1
    var upperEdge = -1
    if isLower, let bound = range.gt ?? range.gte {
      let (isHit, index) = try tree.search(bound, in: node)
      lower = isHit ? 2 * index + (range.gt == nil ? 1 : 2) : 2 * index
      if !isHit { lowerEdge = lower }
    }
    if isUpper, let bound = range.lt ?? range.lte {
      let (isHit, index) = try tree.search(bound, in: node)
      upper = isHit ? 2 * index + (range.lt == nil ? 2 : 1) : 2 * index + 1
      if !isHit { upperEdge = upper - 1 }
    }
    return Frame(node: node, positions: lower..<max(lower, upper), lowerEdge: lowerEdge, upperEdge: upperEdge)
  }
}
