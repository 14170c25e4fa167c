import CompactEncoding
import Glibc
import TestSupport
import Testing

@testable import Autobase
@testable import AutobaseOrder

/// At every step, the linearizer gives the same order as the literal rules.
///
/// `HYPERTOOLS_LONG` multiplies the number of graphs by its value.
@Suite struct OrderEqualityTests {
  @Test func ordersOfSmallGraphsAgree() throws {
    var (finalCount, openCount) = (0, 0)
    for seed in 1...UInt64(300 * long) {
      var generator = SeededGenerator(seed: seed)
      var shape = RandomGraph.Shape()
      shape.writers = Int.random(in: 1...5, using: &generator)
      shape.indexers = Int.random(in: 1...shape.writers, using: &generator)
      shape.batches = Int.random(in: 5...25, using: &generator)
      shape.largestBatch = Int.random(in: 1...3, using: &generator)
      shape.exchanges = Int.random(in: 20...80, using: &generator)
      shape.partition = Bool.random(using: &generator) ? 8 : nil
      shape.oddities = 0
      let graph = RandomGraph(seed: seed, shape)
      var order = FollowedOrder(indexers: graph.indexers)
      for batch in graph.arrival(&generator) {
        order.add(batch, graph.keys)
        if Int.random(in: 0..<8, using: &generator) == 0 { try order.check(graph.keys, "seed \(seed)") }
      }
      try order.check(graph.keys, "seed \(seed)")
      finalCount += order.indexed.count
      openCount += order.tip.count
      // After the final part, there may be other indexers.
      order = order.restarted(graph.keys, indexers: graph.keys.shuffled(using: &generator).dropLast(shape.writers / 2))
      try order.check(graph.keys, "seed \(seed), other indexers")
    }
    #expect(finalCount > 0 && openCount > 0)
  }
}

/// A linearizer, and the changes that it has reported.
private struct FollowedOrder {
  let indexers: [Fixed32]
  let linearizer: Linearizer
  var messages: [RandomGraph.Message] = []
  var indexed: [Checkout] = []
  var tip: [Checkout] = []

  init(indexers: [Fixed32], lengths: [Fixed32: UInt64] = [:]) {
    self.indexers = indexers
    linearizer = Linearizer(indexers: indexers) { lengths[$0] ?? 0 }
    for (key, length) in lengths { linearizer.open(key, offset: length) }
  }

  mutating func add(_ new: [RandomGraph.Message], _ keys: [Fixed32]) {
    messages += new
    for message in new {
      linearizer.add(
        to: linearizer.open(keys[message.writer], offset: 0), batch: message.batch, value: message.hasValue ? [1] : nil,
        heads: message.heads, isOptimistic: false)
    }
  }

  /// Compares the final part and the tip with the rules, and the part to apply again with the actual change.
  mutating func check(_ keys: [Fixed32], _ comment: Comment) throws {
    guard let update = linearizer.update() else { return }
    let new = (0..<update.length).map { Checkout(update[$0]) }
    #expect(new.starts(with: tip.prefix(update.shared)) && update.undo == tip.count - update.shared, comment)
    indexed += new.prefix(update.indexed.count)
    tip = Array(new.dropFirst(update.indexed.count))
    for node in update.indexed { node.writer.shift() }
    let expected = PlainOrder(messages, keys: keys, indexers: indexers)
    try #require(indexed == expected.indexed && tip == expected.tip, comment)
  }

  /// A linearizer that begins after the final part.
  func restarted(_ keys: [Fixed32], indexers: [Fixed32]) -> Self {
    let lengths = Dictionary(uniqueKeysWithValues: keys.map { key in (key, UInt64(indexed.count { $0.key == key })) })
    var next = Self(indexers: indexers, lengths: lengths)
    next.add(messages.filter { $0.length > lengths[keys[$0.writer]] ?? 0 }, keys)
    return next
  }
}

private let long = getenv("HYPERTOOLS_LONG").flatMap { Int(String(cString: $0)) } ?? 1
