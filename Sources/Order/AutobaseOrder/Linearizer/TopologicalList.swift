/// Nodes in a deterministic topological order (docs/reference/formats/autobase.md §4.1).
///
/// Without optimistic nodes, it is the lexicographically smallest order: of the nodes whose predecessors are all
/// placed, the one with the smallest (writer key, length) comes next. A new node is inserted without sorting the list
/// again: it starts directly after its last dependency and moves up past all smaller nodes. Optimistic nodes move to
/// the latest position that their dependents allow, and are sorted among themselves.
///
/// Each insertion takes time proportional to the length of the list. ``Tip`` and ``TopologicalOrder`` compute the same
/// order faster while no node is optimistic.
struct TopologicalList {
  private(set) var nodes: [Node] = []
  private(set) var optimisticCount = 0

  var count: Int { nodes.count }

  init() {}

  /// Wraps nodes that are already in order; none may be optimistic.
  init(ordered nodes: [Node]) {
    self.nodes = nodes
    for (i, node) in nodes.enumerated() { node.index = i }
  }

  init(inserting nodes: [Node]) {
    for node in nodes { insert(node) }
  }

  /// Inserts a node, not before position `floor`; returns the lowest changed position.
  @discardableResult
  mutating func insert(_ node: Node, floor: Int = 0) -> Int {
    node.index = nodes.count
    nodes.append(node)
    if node.isOptimistic { optimisticCount += 1 }
    if optimisticCount > 0 && node.dependencies.contains(where: { $0.isOptimistic && contains($0) }) {
      return insertOptimistic(node, floor)
    }
    moveDown(node, floor)
    rise(node, floor)
    return node.index
  }

  private func contains(_ node: Node) -> Bool { node.index < nodes.count && nodes[node.index] === node }

  /// Moves a node to the position directly after its last dependency, or to the floor.
  private mutating func moveDown(_ node: Node, _ floor: Int) {
    var target = min(floor, node.index)
    for dependency in node.dependencies where contains(dependency) && dependency.index < node.index {
      target = max(target, dependency.index + 1)
    }
    move(node, to: target)
  }

  private mutating func rise(_ node: Node, _ floor: Int) {
    if node.isOptimistic { riseOptimistic(node, floor) } else { riseOrdinary(node) }
  }

  /// Moves a node up past all nodes that sort before it. Optimistic nodes on the way are passed together with the
  /// ordinary node that follows them.
  private mutating func riseOrdinary(_ node: Node) {
    var target = node.index
    while target + 1 < nodes.count {
      var next = target + 1
      while next < nodes.count && nodes[next].isOptimistic { next += 1 }
      guard next < nodes.count, Node.precedes(nodes[next], node) else { break }
      target += 1
    }
    move(node, to: target)
  }

  /// Moves a node up to the first node that references it, then down to its sorted position among optimistic
  /// neighbours.
  private mutating func riseOptimistic(_ node: Node, _ floor: Int) {
    var target = node.index
    while target + 1 < nodes.count && !nodes[target + 1].follows(node) { target += 1 }
    move(node, to: target)
    while target > floor && nodes[target - 1].isOptimistic && Node.precedes(node, nodes[target - 1]) { target -= 1 }
    move(node, to: target)
  }

  /// Inserts a node that depends on optimistic nodes: they move down first, then up again.
  private mutating func insertOptimistic(_ node: Node, _ floor: Int) -> Int {
    var lowest = Int.max
    let moved = optimisticAncestors(of: node).sorted { $0.index < $1.index }.map { (node: $0, index: $0.index) }
    for item in moved { moveDown(item.node, floor) }
    moveDown(node, floor)
    rise(node, floor)
    for item in moved.reversed() { riseOptimistic(item.node, floor) }
    lowest = node.index
    for item in moved where item.node.index != item.index { lowest = min(lowest, item.node.index, item.index) }
    return lowest
  }

  private func optimisticAncestors(of node: Node) -> [Node] {
    var found: [Node] = []
    var seen: Set<ObjectIdentifier> = []
    var stack = [node]
    while let next = stack.popLast() {
      for dependency in next.dependencies
      where dependency.isOptimistic && contains(dependency) && seen.insert(ObjectIdentifier(dependency)).inserted {
        found.append(dependency)
        stack.append(dependency)
      }
    }
    return found
  }

  /// Moves one node; the nodes between the two positions shift by one.
  private mutating func move(_ node: Node, to target: Int) {
    var index = node.index
    guard index != target else { return }
    while index > target {
      nodes[index] = nodes[index - 1]
      nodes[index].index = index
      index -= 1
    }
    while index < target {
      nodes[index] = nodes[index + 1]
      nodes[index].index = index
      index += 1
    }
    nodes[target] = node
    node.index = target
  }
}
