import ByteCoding

/// One node of the graph. It is in memory from the time it and all nodes it references are available until it is
/// indexed and processed (docs/reference/formats/autobase.md §3.1).
///
/// A node is owned by its writer's window. Edges to indexed nodes are dropped, so the graph in memory holds only what
/// follows the indexed prefix.
package final class Node {
  package let writer: WriterWindow
  /// 1-based position in the writer's log.
  package let length: UInt64
  /// Blocks left in its atomic batch, including this one.
  package let batch: UInt64
  /// The value that the application appended; nil in an acknowledgement.
  package let value: [UInt8]?
  /// The heads in the order of its message.
  package let heads: [Checkout]
  /// Whether it may come from a writer that is not a member. Only a value outside a batch can be optimistic.
  package let isOptimistic: Bool

  /// The referenced nodes that were not indexed when this node was added: in the order of `heads`, then the writer's
  /// previous node.
  package var dependencies: [Node]
  var dependents: [Node] = []
  /// For each active indexer, the length of its log that this node has seen. Only lengths after the indexed prefix are
  /// meaningful.
  let clock: Clock

  /// Whether its position is final.
  var isYielded = false
  /// Whether it belongs to the group that is currently being yielded.
  var isYielding = false
  /// Whether no node references it.
  package var isHead = false
  /// The number of its dependencies in the current group that are already yielded.
  var dropped = 0
  /// Counts up as nodes become tails, to sort tails.
  var tailOrder: UInt64 = 0
  /// Its state in consensus, if it joins branches of indexers.
  package var merge: Merge?
  /// Whether it joined branches of indexers when it was added.
  var isMerge = false

  /// Its position in the list that contains it.
  var index = 0
  /// While it is being sorted: the number of nodes that must be placed before it.
  var waiting = 0
  /// The number of the last graph traversal that reached it.
  var visit: UInt64 = 0

  init(
    writer: WriterWindow, length: UInt64, batch: UInt64, value: [UInt8]?, heads: [Checkout], optimistic: Bool,
    dependencies: [Node], clock: Clock
  ) {
    self.writer = writer
    self.length = length
    self.batch = batch
    self.value = value
    self.heads = heads
    isOptimistic = optimistic && batch == 1 && value != nil
    self.dependencies = dependencies
    self.clock = clock
  }

  deinit { clock.deallocate() }

  /// Drops the references to other nodes, which would form cycles.
  package func unlink() {
    dependencies = []
    dependents = []
    merge = nil
  }

  /// Whether this node references `other` directly, or follows it in the same log.
  func follows(_ other: Node) -> Bool {
    if writer === other.writer && length == other.length + 1 { return true }
    return dependencies.contains { $0 === other }
  }

  /// Whether all its remaining dependencies are yielded in the current group.
  var isReady: Bool { dropped == dependencies.count }
}

extension Node {
  /// The order of two adjacent nodes in a topological list: a node that follows the other comes later, else the lower
  /// writer key comes first, then the lower length (docs/reference/formats/autobase.md §4.1).
  static func precedes(_ a: Node, _ b: Node) -> Bool {
    if b.follows(a) { return true }
    if a.follows(b) { return false }
    return breaksTie(a, b)
  }

  /// The order of two nodes that do not depend on each other.
  static func breaksTie(_ a: Node, _ b: Node) -> Bool {
    a.writer === b.writer ? a.length < b.length : a.writer.key < b.writer.key
  }
}

/// Sorts nodes that could come next; the smallest does.
struct TieBreak: Comparable {
  let node: Node

  static func < (a: Self, b: Self) -> Bool { Node.breaksTie(a.node, b.node) }
  static func == (a: Self, b: Self) -> Bool { a.node === b.node }
}
