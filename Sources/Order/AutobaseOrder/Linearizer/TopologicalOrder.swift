import HeapModule

/// Computes the smallest topological order of nodes that are not optimistic: of those whose predecessors are placed,
/// the one with the smallest (writer key, length) comes next (docs/reference/formats/autobase.md §4.1).
enum TopologicalOrder {
  /// Sorts nodes. In the input, each node must come after its dependencies.
  ///
  /// Only edges between the given nodes count.
  static func sort(_ nodes: [Node]) -> [Node] {
    if nodes.count < 2 { return nodes }
    for node in nodes { node.waiting = 0 }
    for (i, node) in nodes.enumerated() { node.index = i }
    func isMember(_ node: Node) -> Bool { node.index < nodes.count && nodes[node.index] === node }
    var ready = Heap<TieBreak>()
    for node in nodes {
      for dependency in node.dependencies where isMember(dependency) { node.waiting += 1 }
      if node.waiting == 0 { ready.insert(TieBreak(node: node)) }
    }
    var order: [Node] = []
    order.reserveCapacity(nodes.count)
    while let next = ready.popMin()?.node {
      order.append(next)
      for dependent in next.dependents where isMember(dependent) {
        dependent.waiting -= 1
        if dependent.waiting == 0 { ready.insert(TieBreak(node: dependent)) }
      }
    }
    return order
  }
}
