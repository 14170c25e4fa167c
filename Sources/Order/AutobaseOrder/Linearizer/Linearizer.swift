package import ByteCoding

/// Orders the nodes of any number of writers. The list of *indexed* nodes only grows, and its order is the same for all
/// peers; the order of the *tip* after it may still change (docs/reference/formats/autobase.md §3.4, §4).
///
/// A node must be added after all nodes that it references. Apart from that, the sequence of additions does not affect
/// the order.
package final class Linearizer {
  package let consensus: Consensus
  private var windows: [Fixed32: WriterWindow] = [:]
  /// The heads of the indexed nodes that no node references yet.
  package var initialHeads: [Checkout]
  /// The nodes that no node references, in the order in which they became heads.
  package var heads: [Node] = []
  package var tip = Tip()
  var isUpdated = false
  private var tailCounter: UInt64 = 0
  private var visits: UInt64 = 0
  /// The number of leading nodes that have not changed since the last update.
  var shared = 0
  /// The number of nodes from the last update that must be undone.
  var undo = 0

  /// Creates a linearizer that continues after an indexed prefix.
  ///
  /// - Parameters:
  ///   - indexers: the writers whose nodes are votes, in the order of the system view.
  ///   - heads: the heads of the indexed prefix.
  ///   - offset: the number of a writer's nodes in the indexed prefix.
  package init(indexers: [Fixed32], heads: [Checkout] = [], offset: (Fixed32) -> UInt64 = { _ in 0 }) {
    let active = indexers.enumerated().map { WriterWindow(key: $1, offset: offset($1), indexer: $0) }
    let levels = active.map { window in heads.last { $0.key == window.key }?.length ?? window.offset }
    consensus = Consensus(indexers: active, levels: levels)
    initialHeads = heads
    for window in active { windows[window.key] = window }
    for head in heads { open(head.key, offset: offset(head.key)) }
  }

  deinit { for window in windows.values { window.unlink() } }

  package func window(_ key: Fixed32) -> WriterWindow? { windows[key] }

  /// The window of a writer. A new window begins after the first `offset` nodes.
  @discardableResult
  package func open(_ key: Fixed32, offset: UInt64) -> WriterWindow {
    if let window = windows[key] { return window }
    let window = WriterWindow(key: key, offset: offset)
    windows[key] = window
    return window
  }

  /// Closes the window of a writer that is not an indexer and has no nodes in the graph.
  package func close(_ key: Fixed32) {
    guard let window = windows[key], window.indexer == nil, window.length == window.offset else { return }
    windows[key] = nil
  }

  /// The heads that a new node should reference.
  package var currentHeads: [Checkout] {
    var list = initialHeads
    list.reserveCapacity(initialHeads.count + heads.count)
    for head in heads { list.append(Checkout(key: head.writer.key, length: head.length)) }
    return list
  }

  package var tipCount: Int { tip.count }

  package var tipNodes: ArraySlice<Node> {
    settle()
    return tip.nodes
  }

  /// A new traversal number for ``Node/visit``.
  func nextVisit() -> UInt64 {
    visits += 1
    return visits
  }
}

// MARK: Adding

extension Linearizer {
  /// Adds a node. All nodes that it references must be in the graph or indexed.
  ///
  /// - Parameter isOptimistic: whether the message is marked as optimistic.
  @discardableResult
  package func add(
    to window: WriterWindow, batch: UInt64, value: [UInt8]?, heads: [Checkout], isOptimistic: Bool
  ) -> Node {
    let node = Node(
      writer: window, length: window.length + 1, batch: batch, value: value, heads: heads, optimistic: isOptimistic,
      dependencies: dependencies(of: window, heads), clock: Clock(count: consensus.indexers.count))
    window.push(node)
    activate(node)
    return node
  }

  /// Adds a node that references all current heads, as the local writer appends it.
  package func addLocal(to window: WriterWindow, batch: UInt64, value: [UInt8]?, isOptimistic: Bool = false) -> Node {
    add(to: window, batch: batch, value: value, heads: currentHeads, isOptimistic: isOptimistic)
  }

  /// The open nodes that a node references, without duplicates. They stop being heads.
  private func dependencies(of window: WriterWindow, _ references: [Checkout]) -> [Node] {
    var nodes: [Node] = []
    nodes.reserveCapacity(references.count + 1)
    let visit = nextVisit()
    var isHeadGone = false
    for reference in references {
      let other = reference.key == window.key ? window : windows[reference.key]
      guard let node = other?.node(reference.length), !node.isYielded, node.visit != visit else { continue }
      node.visit = visit
      nodes.append(node)
      if node.isHead {
        node.isHead = false
        isHeadGone = true
      }
    }
    if let previous = window.newest, !previous.isYielded, previous.visit != visit { nodes.append(previous) }
    if isHeadGone { heads.count == 1 ? heads.removeAll(keepingCapacity: true) : heads.removeAll { !$0.isHead } }
    return nodes
  }

  private func activate(_ node: Node) {
    for dependency in node.dependencies {
      dependency.dependents.append(node)
      node.clock.merge(dependency.clock)
    }
    if let indexer = node.writer.indexer { node.clock[indexer] = node.length }
    if !initialHeads.isEmpty && !node.heads.isEmpty { initialHeads.removeAll { node.heads.contains($0) } }
    if node.dependencies.isEmpty { becomeTail(node) }
    heads.append(node)
    node.isHead = true
    if let changed = tip.add(node) { track(changed) }
    consensus.note(node)
    isUpdated = true
  }

  func becomeTail(_ node: Node) {
    tailCounter += 1
    node.tailOrder = tailCounter
  }

  func settle() {
    if let changed = tip.settle() { track(changed) }
  }

  func track(_ index: Int) {
    guard index < shared else { return }
    undo += shared - index
    shared = index
  }
}
