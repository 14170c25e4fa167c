/// The nodes that each operation of a ``Batch`` writes, and their addresses. The comment on ``Batch`` has the rules.
struct Numbering {
  /// Where a changed child will be written. Its link and the indexes of operations share this entry, so that a new address
  /// is visible to all of them.
  private struct Placement {
    let node: DraftNode
    var sequence: UInt64
    var offset: Int
  }

  /// The length of the log before the batch.
  private var base: UInt64 = 0
  private var placements: [Placement] = []
  /// The indexes of all operations, one after the other, as positions in ``placements``. The entry of each root is nil,
  /// since only the last block of a batch contains its root.
  private var entries: [Int?] = []

  init() {}

  init(base: UInt64) {
    self.base = base
    // Most batches write a record and a few keys of indexes. Room for those saves growing the arrays step by step.
    placements.reserveCapacity(32)
    entries.reserveCapacity(40)
  }

  // MARK: Operations

  /// Numbers the changed nodes of a tree for a block, and returns the index of that block.
  mutating func number(_ root: DraftNode, for sequence: UInt64) -> Range<Int> {
    let start = entries.count
    entries.append(nil)
    number(below: root, for: sequence, indexStart: start)
    return start..<entries.count
  }

  private mutating func number(below node: DraftNode, for sequence: UInt64, indexStart: Int) {
    node.isChanged = false
    for index in node.children.indices {
      guard let child = node.children[index].node, child.isChanged else { continue }
      place(&node.children[index], in: sequence, offset: entries.count - indexStart)
      number(below: child, for: sequence, indexStart: indexStart)
    }
  }

  /// A faster ``number(_:for:)`` for when only the nodes of a path have changed.
  mutating func number(path: [Batch.Step], for sequence: UInt64) -> Range<Int> {
    let start = entries.count
    entries.append(nil)
    for depth in path.indices {
      let step = path[depth]
      step.node.isChanged = false
      guard depth < path.count - 1 else { break }
      place(&step.node.children[step.index], in: sequence, offset: depth + 1)
    }
    return start..<entries.count
  }

  /// Adds a loaded child to the index of the current operation.
  @inline(__always)
  private mutating func place(_ link: inout ChildLink, in sequence: UInt64, offset: Int) {
    if link.isPlaced(since: base) {
      placements[Int(link.placement)].sequence = sequence
      placements[Int(link.placement)].offset = offset
    } else {
      guard let node = link.node else { preconditionFailure("a changed child is loaded") }
      link.placement = UInt32(placements.count)
      placements.append(Placement(node: node, sequence: sequence, offset: offset))
    }
    link.sequence = sequence
    entries.append(Int(link.placement))
  }

  /// Takes a child that has left the tree out of the block that would have written it.
  mutating func drop(_ link: ChildLink) {
    if link.isPlaced(since: base) { placements[Int(link.placement)].sequence = 0 }
  }

  // MARK: Blocks

  /// The nodes of a block that is not the last one, without those that later operations rewrote.
  mutating func compact(_ index: Range<Int>, of sequence: UInt64) -> [DraftNode] {
    var levels: [DraftNode] = []
    levels.reserveCapacity(index.count)
    var position = index.lowerBound
    var end = index.upperBound
    while position < end {
      if let entry = entries[position], placements[entry].sequence == sequence {
        placements[entry].offset = levels.count
        levels.append(placements[entry].node)
        position += 1
      } else {
        end -= 1
        entries[position] = entries[end]
      }
    }
    return levels
  }

  /// The nodes of the last block.
  func levels(_ index: Range<Int>, root: DraftNode) -> [DraftNode] {
    entries[index].map { entry in entry.map { placements[$0].node } ?? root }
  }

  /// Copies the offsets of the numbered children into the links of their parents, which are about to be encoded.
  func updateLinks(of parents: [DraftNode]) {
    for parent in parents where !parent.isLeaf {
      parent.children.withUnsafeMutableBufferPointer { links in
        for index in links.indices where links[index].isPlaced(since: base) {
          links[index].offset = UInt32(clamping: placements[Int(links[index].placement)].offset)
        }
      }
    }
  }
}
