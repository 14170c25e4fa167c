public import Autobase
public import ByteCoding

/// An order of nodes that can be drawn. Positions count from 0.
public protocol GraphSource {
  /// The number of nodes.
  var count: Int { get }
  /// The number of nodes, counted from the first one, whose position is final; nil when positions are never final.
  var finalCount: Int? { get }
  /// The writers whose nodes are votes, in the order of the base.
  var indexers: [Fixed32] { get }
  /// The node at a position.
  func node(_ index: Int) -> Checkout
  /// The nodes that a node refers to: its heads, and the previous node of its own log.
  func references(_ index: Int) -> [Checkout]
  /// The position of a node; nil when it is not in the order.
  func position(_ node: Checkout) -> Int?
  /// How many nodes became final through the decision on this node; nil when there was none.
  func yields(_ index: Int) -> Int?
  /// The row for a node, without its lane. Its edges are those of ``references(_:)``.
  func row(_ index: Int) -> OrderGraph.Row
  /// Calls `body` for every vote, with the position of the voting node and the node that it votes for. May report a
  /// vote twice.
  func forEachVote(_ body: (_ index: Int, _ node: Checkout) -> Void)
}

extension OrderGraph {
  /// Makes the graph of the selected part of an order.
  public init(_ source: some GraphSource, _ selection: GraphSelection) {
    self.init(lanes: [], rows: [], folds: [], knowsFinal: source.finalCount != nil)
    let places = enterLanes(source, selection.range)
    rows.reserveCapacity(selection.places.count)
    for index in selection.places {
      var row = source.row(index)
      row.lane = places[row.node.key] ?? 0
      for i in row.edges.indices {
        let node = row.edges[i].node
        row.edges[i].lane = places[node.key]
        row.edges[i].row = source.position(node).flatMap { selection.row(of: $0) }
      }
      rows.append(row)
    }
    source.forEachVote { index, node in
      guard let row = selection.row(of: index), !rows[row].votesFor.contains(node) else { return }
      rows[row].votesFor.append(node)
    }
    fold(source, selection, places)
  }

  /// Makes the graph of some positions as if there were no others, and without votes.
  package init(_ source: some GraphSource, only places: [Int], hasSeen: (_ later: Int, _ earlier: Int) -> Bool) {
    self.init(lanes: [], rows: [], folds: [], knowsFinal: source.finalCount != nil)
    let lanes = enterLanes(source, places)
    for place in places {
      var (row, heads) = (source.row(place), [Int]())
      for other in rows.indices.reversed() where hasSeen(place, places[other]) {
        if !heads.contains(where: { hasSeen(places[$0], places[other]) }) { heads.append(other) }
      }
      (row.lane, row.yields, row.isMerge) = (lanes[row.node.key] ?? 0, nil, false)
      row.edges = heads.map { Edge(node: rows[$0].node, lane: rows[$0].lane, row: $0, isImplied: false) }
      rows.append(row)
    }
  }

  private mutating func enterLanes(_ source: some GraphSource, _ range: some Sequence<Int>) -> [Fixed32: Int] {
    var isWritten: Set<Fixed32> = []
    var writers: [Fixed32] = []
    for index in range {
      let key = source.node(index).key
      if isWritten.insert(key).inserted { writers.append(key) }
    }
    let indexers = source.indexers
    lanes = indexers.filter { isWritten.contains($0) }.map { Lane(key: $0, role: .indexer) }
    let role = source.finalCount == nil ? Role.input : .writer
    let others = Set(indexers)
    lanes += writers.filter { !others.contains($0) }.map { Lane(key: $0, role: role) }
    var places: [Fixed32: Int] = [:]
    for (place, lane) in lanes.enumerated() { places[lane.key] = place }
    return places
  }

  private mutating func fold(_ source: some GraphSource, _ selection: GraphSelection, _ places: [Fixed32: Int]) {
    var next = selection.range.lowerBound
    for (row, index) in (selection.places + [selection.range.upperBound]).enumerated() {
      if index > next {
        var counts: [Int: Int] = [:]
        for place in next..<index { counts[places[source.node(place).key] ?? 0, default: 0] += 1 }
        let list = counts.map { Count(lane: $0.key, nodes: $0.value) }
        folds.append(Fold(row: row, counts: list.sorted { ($1.nodes, $0.lane) < ($0.nodes, $1.lane) }))
      }
      next = index + 1
    }
  }
}
