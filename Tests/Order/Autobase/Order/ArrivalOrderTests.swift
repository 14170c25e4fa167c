import CompactEncoding
import TestSupport
import Testing

@testable import Autobase
@testable import AutobaseOrder

@Suite struct ArrivalOrderTests {
  /// Adding nodes one by one leads to the same order as adding all at once, and final places stay.
  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func nodesOneByOneGiveTheSameOrder(seed: UInt64) throws {
    var shape = RandomGraph.Shape()
    shape.writers = 2 + Int(seed % 4)
    shape.optimistic = 20
    let graph = RandomGraph(seed: seed, shape)
    let linearizer = Linearizer(indexers: graph.indexers)
    var generator = SeededGenerator(seed: seed)
    var indexed: [Checkout] = []
    #expect(linearizer.update() == nil)
    for batch in graph.arrival(&generator) {
      for message in batch {
        linearizer.add(
          to: linearizer.open(graph.keys[message.writer], offset: 0), batch: message.batch,
          value: message.hasValue ? [1] : nil, heads: message.heads, isOptimistic: message.isOptimistic)
      }
      let update = try #require(linearizer.update())
      for node in update.indexed {
        indexed.append(Checkout(node))
        node.writer.shift()
      }
      #expect(update.tip.count == linearizer.tipNodes.count)
    }
    let order = try NodeOrder(graph.logs, indexers: graph.indexers)
    let tip = linearizer.tipNodes.map { Checkout($0) }
    #expect(indexed == order.indexed.map(\.node) && tip == order.tip.map(\.node), "seed \(seed)")
  }
}
