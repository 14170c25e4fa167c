package import ByteCoding

/// The nodes of one writer in the graph, with the lengths `offset + 1 … length` (docs/reference/formats/autobase.md §3.1).
package final class WriterWindow {
  /// The key of the writer's log, which also breaks ties.
  package let key: Fixed32
  /// Its index among the active indexers; nil for other writers.
  package let indexer: Int?
  let clocks: ClockWindow

  private var nodes: [Node] = []
  private var start = 0
  /// About how much work it is to apply the nodes: 1 for a small one, and more for one that may hold many writes.
  package private(set) var cost = 0

  init(key: Fixed32, offset: UInt64, indexer: Int? = nil) {
    self.key = key
    self.indexer = indexer
    clocks = ClockWindow(offset: offset)
  }

  deinit { clocks.deallocate() }

  /// The length up to which nodes were indexed, processed and removed.
  package var offset: UInt64 { clocks.offset }
  /// The length up to which nodes were added to the graph.
  package var length: UInt64 { clocks.length }

  var newest: Node? { start < nodes.count ? nodes[nodes.count - 1] : nil }

  package func node(_ length: UInt64) -> Node? {
    let offset = offset
    guard length > offset, length - offset <= nodes.count - start else { return nil }
    return nodes[start + Int(length - offset) - 1]
  }

  /// Adds the next node. Its clock may still change.
  func push(_ node: Node) {
    precondition(node.length == length + 1, "a window grows by the next node")
    nodes.append(node)
    clocks.append(node.clock)
    cost += Self.cost(of: node)
  }

  private static func cost(of node: Node) -> Int { 1 + (node.value?.count ?? 0) / 256 }

  /// Removes the first node, which must be indexed and processed.
  package func shift() { take().unlink() }

  /// Removes and returns the first node, which must be indexed and processed. The caller must unlink it from other
  /// nodes.
  package func take() -> Node {
    precondition(start < nodes.count, "a window that is empty has no first node")
    let node = nodes[start]
    start += 1
    cost -= Self.cost(of: node)
    clocks.dropFirst()
    if start == nodes.count {
      nodes.removeAll(keepingCapacity: nodes.count < 256)
      start = 0
    } else if start >= 64 && start * 2 >= nodes.count {
      nodes.removeSubrange(..<start)
      start = 0
    }
    return node
  }

  /// Removes all nodes and their circular references.
  func unlink() {
    for node in nodes { node.unlink() }
    clocks.removeAll()
    nodes.removeAll()
    (start, cost) = (0, 0)
  }
}
