public import Autobase
public import ByteCoding

/// A part of an order as a graph: the nodes are rows, the writers are lanes.
public struct OrderGraph: Sendable, Hashable {
  /// The role of a writer.
  public enum Role: String, Sendable, Hashable {
    /// Its nodes are votes.
    case indexer
    /// It writes, but its nodes are not votes.
    case writer
    /// An input of a base without indexers.
    case input
  }

  /// The lane of a writer.
  public struct Lane: Sendable, Hashable {
    /// The core key of the writer.
    public var key: Fixed32
    /// The role of the writer.
    public var role: Role
  }

  /// The row of a node.
  public struct Row: Sendable, Hashable {
    /// The writer, and the 1-based position in its log.
    public var node: Checkout
    /// The position in the order.
    public var index: Int
    /// Whether this position is final.
    public var isIndexed: Bool
    /// The writer's lane.
    public var lane: Int
    /// The number of remaining blocks in its atomic batch, including itself.
    public var batch: UInt64
    /// The first bytes of the value, as many as the source keeps; nil in an ack.
    public var value: [UInt8]?
    /// The number of bytes of the value; nil in an ack.
    public var valueLength: Int?
    /// Whether an indexer wrote it.
    public var isVote: Bool
    /// Whether it joins branches of indexers.
    public var isMerge: Bool
    /// For a node on which the indexers decided: how many nodes became final with it; nil for others.
    public var yields: Int?
    /// The number of the group with which it became final; nil while it is not final.
    public var group: Int?
    /// The nodes that it refers to: its heads, and the previous node of its own log.
    public var edges: [Edge]
    /// The indexers' nodes that it votes for.
    public var votesFor: [Checkout]
    /// What the value means, if the caller knows; drawings show it in place of the bytes.
    package var meaning: String?

    /// Whether the indexers decided on this node, so that it and everything it has seen became final.
    public var isDecided: Bool { yields != nil }
  }

  /// A reference from one node to another.
  public struct Edge: Sendable, Hashable {
    /// The referenced node.
    public var node: Checkout
    /// Its lane; nil when its writer has no node in this part.
    public var lane: Int?
    /// Its row; nil when it is not shown.
    public var row: Int?
    /// Whether this is only the previous node of the same log, and not one of the heads.
    public var isImplied: Bool
  }

  /// Nodes between two rows that are not shown.
  public struct Fold: Sendable, Hashable {
    /// The row that follows the fold; the number of rows when the fold is at the end.
    public var row: Int
    /// The number of nodes in each lane, in descending order.
    public var counts: [Count]
    /// The total number of nodes.
    public var nodes: Int { counts.reduce(0) { $0 + $1.nodes } }
  }

  /// The number of a writer's nodes in a fold.
  public struct Count: Sendable, Hashable {
    /// The writer's lane.
    public var lane: Int
    /// The number of nodes.
    public var nodes: Int
  }

  /// The writers with nodes in this part: first the indexers in their order, then the others in the order of their
  /// first nodes.
  public var lanes: [Lane]
  /// The nodes that are shown, in their order.
  public var rows: [Row]
  /// The nodes between them, in their order.
  public var folds: [Fold]
  /// Whether the order distinguishes final positions.
  public var knowsFinal: Bool
}

extension OrderGraph {
  /// A line of a drawing.
  public enum Line: Sendable, Hashable {
    /// The row with this index.
    case row(Int)
    /// The fold with this index.
    case fold(Int)
  }

  /// All rows and folds, in their order.
  public var lines: [Line] {
    var lines: [Line] = []
    lines.reserveCapacity(rows.count + folds.count)
    var next = 0
    for row in 0...rows.count {
      while next < folds.count, folds[next].row == row {
        lines.append(.fold(next))
        next += 1
      }
      if row < rows.count { lines.append(.row(row)) }
    }
    return lines
  }
}

extension OrderGraph.Row {
  /// The beginning of the value for people; nil in an ack.
  func preview(limit: Int, isASCII: Bool = false) -> String? {
    if let meaning { return DisplayText.cut(DisplayText.code(meaning, isASCII: isASCII), to: limit, isASCII: isASCII) }
    return valueLength.map { DisplayText.preview(value ?? [], length: $0, limit: limit, isASCII: isASCII) }
  }

  /// A row of an order without votes, where no position is ever final.
  package init(node: Checkout, index: Int, batch: UInt64, value: [UInt8]?, valueLength: Int?, references: [Checkout]) {
    self.init(
      node: node, index: index, isIndexed: false, lane: 0, batch: batch, value: value, valueLength: valueLength,
      isVote: false, isMerge: references.count > 1, yields: nil, group: nil,
      edges: references.map { OrderGraph.Edge(node: $0, isImplied: $0.key == node.key) }, votesFor: [])
  }
}
