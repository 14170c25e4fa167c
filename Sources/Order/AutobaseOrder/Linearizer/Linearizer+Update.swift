import ByteCoding

extension Linearizer {
  /// The changes since the last update. Positions count through `indexed`, then `tip`, and are compared with the tip of
  /// the last update.
  package struct Update {
    /// The number of leading nodes that have not moved.
    package var shared: Int
    /// The number of nodes from the last update that must be undone.
    package var undo: Int
    /// The nodes that became final, in order.
    package var indexed: [Node]
    /// The nodes that are not final, in order.
    var tip: ArraySlice<Node>
    /// The end of each group in `indexed`; only while consensus is traced.
    var groupEnds: [Int] = []

    package var length: Int { indexed.count + tip.count }

    /// The node at a position, counted through `indexed` and then `tip`.
    package subscript(index: Int) -> Node {
      index < indexed.count ? indexed[index] : tip[tip.startIndex + index - indexed.count]
    }
  }

  /// Finds the nodes that have become final; nil when no node was added since the last call.
  package func update() -> Update? {
    guard isUpdated else { return nil }
    isUpdated = false
    settle()
    var indexed: [Node] = []
    var groupEnds: [Int] = []
    while true {
      let group = consensus.shift()
      if group.isEmpty { break }
      emit(group, &indexed)
      if consensus.trace != nil { groupEnds.append(indexed.count) }
    }
    if !indexed.isEmpty, let changed = tip.remove(indexed) { track(changed) }
    defer {
      shared = tip.count
      undo = 0
    }
    return Update(shared: shared, undo: undo, indexed: indexed, tip: tip.nodes, groupEnds: groupEnds)
  }

  /// Appends a group and all its open ancestors to `indexed`, sorted.
  private func emit(_ group: [Node], _ indexed: inout [Node]) {
    if group.count == 1, let node = group.first, node.dependencies.isEmpty, node.batch == 1 {
      node.isYielding = true
      _ = remove(node)
      indexed.append(node)
      return
    }
    var queue = mark(group).sorted { $0.tailOrder < $1.tailOrder }
    var next = 0
    var taken: [Node] = []
    var isRegular = true
    while next < queue.count {
      let first = queue[next]
      next += 1
      if first.isYielded { continue }
      let start = taken.count
      isRegular = takeBatch(first, &taken) && isRegular
      for node in taken[start...] { queue += remove(node) }
    }
    indexed += isRegular ? TopologicalOrder.sort(taken) : TopologicalList(inserting: taken).nodes
  }

  /// Marks the group and its ancestors as being yielded; returns those without dependencies.
  private func mark(_ group: [Node]) -> [Node] {
    var tails: [Node] = []
    var stack = group
    for node in group { node.isYielding = true }
    while let node = stack.popLast() {
      if node.isReady { tails.append(node) }
      for dependency in node.dependencies where !dependency.isYielded && !dependency.isYielding {
        dependency.isYielding = true
        stack.append(dependency)
      }
    }
    return tails
  }

  /// Appends a node and the rest of its atomic batch. Returns whether dependencies alone determine the order: no node
  /// is optimistic, and within a batch each node references only the one before it.
  private func takeBatch(_ first: Node, _ taken: inout [Node]) -> Bool {
    taken.append(first)
    var last = first
    var isRegular = !first.isOptimistic
    while last.batch > 1 {
      guard let next = last.writer.node(last.length + 1), next.batch == last.batch - 1,
        last.dependents.allSatisfy({ $0 === next })
      else { break }
      if next.heads.count != 1 || next.heads[0] != Checkout(key: last.writer.key, length: last.length) {
        isRegular = false
      }
      next.isYielding = true
      taken.append(next)
      last = next
    }
    return isRegular
  }

  /// Removes a node from the graph; returns the nodes of the same group that became ready.
  private func remove(_ node: Node) -> [Node] {
    node.isYielded = true
    consensus.remove(node)
    if node.isHead {
      node.isHead = false
      heads.removeAll { $0 === node }
      if heads.isEmpty { initialHeads.append(Checkout(key: node.writer.key, length: node.length)) }
    }
    var ready: [Node] = []
    for dependent in node.dependents {
      if dependent.isYielding {
        dependent.dropped += 1
      } else {
        dependent.dependencies.removeAll { $0 === node }
      }
      guard dependent.isReady else { continue }
      becomeTail(dependent)
      if dependent.isYielding && !dependent.isYielded { ready.append(dependent) }
    }
    return ready
  }
}
