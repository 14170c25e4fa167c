import HeapModule

/// The nodes whose positions are provisional, in the order of a ``TopologicalList``.
///
/// New nodes first wait in a list. ``settle()`` merges all of them in one pass over the changed part of the order;
/// otherwise, each node inserted in the middle would move all nodes after it. While the tip contains an optimistic
/// node, nodes are inserted one by one instead.
package struct Tip {
  private var list: [Node] = []
  /// The number of leading nodes of `list` that are already removed.
  private var start = 0
  /// The number of nodes removed before the first one of `list`, so that indexes stay valid after removals at the
  /// start.
  private var base = 0
  /// The added nodes that have no position yet.
  private var pending: [Node] = []
  /// The ordered nodes, while one of them is optimistic; else nil.
  private var optimistic: TopologicalList?

  /// The number of nodes with a value.
  package private(set) var valueCount = 0

  var count: Int { optimistic?.count ?? list.count - start + pending.count }

  /// The ordered nodes, without those that still wait.
  var nodes: ArraySlice<Node> { optimistic.map { $0.nodes[...] } ?? list[start...] }

  /// Adds a node; returns the lowest changed position, or nil when that is not known yet.
  mutating func add(_ node: Node) -> Int? {
    if node.value != nil { valueCount += 1 }
    if node.isOptimistic && optimistic == nil {
      let changed = settle()
      var inserted = TopologicalList(ordered: Array(list[start...]))
      let index = inserted.insert(node)
      optimistic = inserted
      list = []
      start = 0
      return min(index, changed ?? index)
    }
    if optimistic != nil { return optimistic?.insert(node) }
    if pending.isEmpty && isLast(node.dependencies) {
      node.index = base + list.count
      list.append(node)
      return count - 1
    }
    node.index = Self.waits
    pending.append(node)
    return nil
  }

  /// Whether the last node of the list is one of these, or the list is empty.
  private func isLast(_ nodes: [Node]) -> Bool {
    list.count == start || nodes.contains { $0.index == base + list.count - 1 }
  }

  private static let waits = Int.max
}

// MARK: Merging

extension Tip {
  /// A waiting node that can be placed at a position or after it.
  private struct Arrival: Comparable {
    var position: Int
    var node: Node

    static func < (a: Self, b: Self) -> Bool { a.position < b.position }
    static func == (a: Self, b: Self) -> Bool { a.position == b.position }
  }

  /// Places all waiting nodes; returns the lowest changed position.
  ///
  /// No node in the list depends on a waiting one, so the listed nodes keep their relative order. After all its
  /// dependencies are placed, each new node is inserted before the first listed node that is larger.
  mutating func settle() -> Int? {
    guard !pending.isEmpty else { return nil }
    var arrivals = arrive()
    var ready = Heap<TieBreak>()
    var merged: [Node] = []
    var from: Int?
    var left = pending.count
    var i = start
    while left > 0 {
      while let arrival = arrivals.min, arrival.position <= i {
        ready.insert(TieBreak(node: arrival.node))
        _ = arrivals.popMin()
      }
      guard let next = ready.min?.node else {
        guard let arrival = arrivals.min else { preconditionFailure("a node waits for one that is not there") }
        if from != nil { merged += list[i..<arrival.position] }
        i = arrival.position
        continue
      }
      if i < list.count && Node.breaksTie(list[i], next) {
        if from != nil { merged.append(list[i]) }
        i += 1
        continue
      }
      _ = ready.popMin()
      if from == nil { from = i }
      merged.append(next)
      left -= 1
      for dependent in next.dependents where dependent.index == Self.waits {
        dependent.waiting -= 1
        if dependent.waiting == 0 { arrivals.insert(Arrival(position: place(of: dependent), node: dependent)) }
      }
    }
    pending.removeAll(keepingCapacity: true)
    guard let from else { return nil }
    merged += list[i...]
    list.replaceSubrange(from..., with: merged)
    for i in from..<list.count { list[i].index = base + i }
    return from - start
  }

  /// The waiting nodes that do not depend on other waiting nodes.
  private func arrive() -> Heap<Arrival> {
    var arrivals = Heap<Arrival>()
    for node in pending {
      node.waiting = node.dependencies.count { $0.index == Self.waits }
      if node.waiting == 0 { arrivals.insert(Arrival(position: place(of: node), node: node)) }
    }
    return arrivals
  }

  /// The first position after all listed dependencies of a node.
  private func place(of node: Node) -> Int {
    var place = start
    for dependency in node.dependencies where dependency.index != Self.waits {
      place = max(place, dependency.index - base + 1)
    }
    return place
  }
}

// MARK: Removing

extension Tip {
  /// Removes yielded nodes, given in their final order. Returns the first position at which `indexed` followed by the
  /// new tip differs from the old tip; nil when there is no difference.
  mutating func remove(_ indexed: [Node]) -> Int? {
    for node in indexed where node.value != nil { valueCount -= 1 }
    let old = nodes
    var same = 0
    while same < indexed.count && same < old.count && old[old.startIndex + same] === indexed[same] { same += 1 }
    if optimistic != nil { return removeOptimistic(same, of: indexed.count) }
    if same == indexed.count {
      dropFirst(same)
      return nil
    }
    list = TopologicalOrder.sort(list[(start + same)...].filter { !$0.isYielded })
    start = 0
    base = 0
    for (i, node) in list.enumerated() { node.index = i }
    return same
  }

  /// Removes the first nodes; the others keep their order.
  private mutating func dropFirst(_ count: Int) {
    start += count
    guard start == list.count || start >= 64 && start * 2 >= list.count else { return }
    list.removeSubrange(..<start)
    base += start
    start = 0
  }

  private mutating func removeOptimistic(_ same: Int, of count: Int) -> Int? {
    var changed = same < count ? same : nil
    var kept = TopologicalList()
    for node in nodes.dropFirst(same) where !node.isYielded {
      let index = kept.insert(node)
      if index != kept.count - 1 { changed = min(changed ?? .max, same + index) }
    }
    optimistic = kept
    guard kept.optimisticCount == 0 else { return changed }
    list = kept.nodes
    optimistic = nil
    start = 0
    base = 0
    for (i, node) in list.enumerated() { node.index = i }
    return changed
  }
}
