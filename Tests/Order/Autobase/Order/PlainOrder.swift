import Autobase
import CompactEncoding

/// The rules of the order word by word, over sets: see the head comment of `Autobase`, and
/// docs/reference/formats/autobase.md §4.
///
/// It has no clocks and remembers nothing: every question looks at all nodes again. So it is for small graphs, and for
/// graphs without optimistic nodes.
struct PlainOrder {
  /// The final nodes, and the tip.
  private(set) var indexed: [Checkout] = []
  private(set) var tip: [Checkout] = []

  /// What each node has seen, itself included.
  private var past: [Checkout: Set<Checkout>] = [:]
  /// The nodes of each indexer.
  private var logs: [[Checkout]]
  /// The nodes that are not final.
  private var open: Set<Checkout> = []
  private var majority: Int { logs.count / 2 + 1 }

  /// - Parameter messages: each after what it references, as far as that is among them.
  init(_ messages: [RandomGraph.Message], keys: [Fixed32], indexers: [Fixed32]) {
    logs = indexers.map { _ in [] }
    /// Nodes of atomic batches, with the one before.
    var continued: [(node: Checkout, previous: Checkout)] = []
    var isInside: Set<Checkout> = []
    for message in messages {
      let node = Checkout(key: keys[message.writer], length: message.length)
      let previous = Checkout(key: node.key, length: node.length - 1)
      past[node] = (message.heads + [previous]).reduce([node]) { $0.union(past[$1] ?? []) }
      if let place = indexers.firstIndex(of: node.key) { logs[place].append(node) }
      if isInside.contains(previous) { continued.append((node, previous)) }
      if message.batch > 1 { isInside.insert(node) }
    }
    open = Set(past.keys)
    while let group = nextGroup() {
      var taken = group.reduce(Set()) { $0.union(past[$1] ?? []) }.intersection(open)
      for (node, previous) in continued where taken.contains(previous) { taken.insert(node) }
      indexed += sorted(taken)
      open.subtract(taken)
    }
    tip = sorted(open)
  }

  /// The smallest topological order: of the nodes that have seen no other remaining one, the smallest is next.
  private func sorted(_ nodes: Set<Checkout>) -> [Checkout] {
    var (left, order) = (nodes, [Checkout]())
    while let next = left.filter({ past[$0]?.intersection(left).count == 1 })
      .min(by: { ($0.key, $0.length) < ($1.key, $1.length) })
    {
      order.append(next)
      left.remove(next)
    }
    return order
  }

  private func sees(_ node: Checkout, _ other: Checkout) -> Bool { past[node]?.contains(other) == true }

  /// The nodes whose place is final next; nil when there are none.
  private func nextGroup() -> [Checkout]? {
    let oldest = logs.compactMap { $0.first(where: open.contains) }
    let tails = oldest.filter { node in !oldest.contains { $0 != node && sees(node, $0) } }
    if let tail = tails.first(where: { isFinal($0) }) { return [tail] }
    let merges = logs.joined().filter { open.contains($0) && joinsBranches($0) }
    guard var node = merges.first(where: { isFinal($0) }) else { return nil }
    while !tails.contains(node) {
      let seen = tails.filter { sees(node, $0) }
      let known = seen + merges.filter { $0 != node && sees(node, $0) }
      guard let next = known.first(where: { isFinal($0, asOf: node) }) else { return seen }
      node = next
    }
    return [node]
  }

  /// Whether none of the newest nodes of indexers that a node has seen has seen all the others.
  private func joinsBranches(_ node: Checkout) -> Bool {
    let newest = logs.compactMap { log in log.last { $0 != node && sees(node, $0) } }
    return !newest.isEmpty && !newest.contains { one in newest.allSatisfy { sees(one, $0) } }
  }

  /// Whether a node is final: in the whole graph or, with `observer`, as far as that node has seen.
  private func isFinal(_ node: Checkout, asOf observer: Checkout? = nil) -> Bool {
    // Of each indexer, the first open node that this one has not seen competes with it, unless that has seen this one.
    let competitors = logs.compactMap { log in log.first { open.contains($0) && !sees(node, $0) } }
      .filter { !sees($0, node) }
    func isNewer(_ other: Checkout) -> Bool { sees(other, node) && !competitors.contains { sees(other, $0) } }
    let next = logs.compactMap { log in log.first { !sees(node, $0) } }
    let votes = [node] + next.filter { $0.key != node.key && isNewer($0) }
    func knowsQuorum(_ other: Checkout) -> Bool { votes.count { sees(other, $0) } >= majority }
    guard votes.count >= majority else { return false }

    let known = logs.map { log in log.filter { other in observer.map { $0 != other && sees($0, other) } ?? true } }
    let confirms = known.map { log in
      log.last.map(open.contains) == true && log.contains { isNewer($0) && knowsQuorum($0) }
    }
    if confirms.count(where: \.self) >= majority { return true }
    guard let observer else { return known.allSatisfy { $0.last.map { open.contains($0) && isNewer($0) } ?? false } }
    // Could it still become final without the observer?
    let able = zip(logs, confirms).count { log, confirms in
      guard !confirms, let newest = log.last(where: { sees(observer, $0) }) else { return true }
      return sees(node, newest) || !open.contains(newest) || isNewer(newest)
    }
    return knowsQuorum(observer) && able >= majority
  }
}
