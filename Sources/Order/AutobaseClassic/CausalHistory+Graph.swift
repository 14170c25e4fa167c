public import Autobase
public import ByteCoding
public import GraphDrawing

extension CausalHistory: GraphSource {
  /// No position is ever final, since a growing branch can move.
  public var finalCount: Int? { nil }
  public var indexers: [Fixed32] { [] }
  public func yields(_ index: Int) -> Int? { nil }
  public func forEachVote(_ body: (_ index: Int, _ node: Checkout) -> Void) {}

  public func row(_ index: Int) -> OrderGraph.Row {
    let entry = entry(index)
    return OrderGraph.Row(
      node: entry.node, index: index, batch: max(entry.batch.rest, entry.batch.rest &+ 1), value: entry.value,
      valueLength: entry.valueLength, references: references(index))
  }
}
