/// The entries that an update still has to apply. They are removed batch by batch, oldest first.
struct PendingBatches {
  struct Batch {
    var valued: [CausalNode]
    /// The newest entry of the batch, with or without a value.
    var last: CausalNode
  }

  /// Newest first.
  private var nodes: [CausalNode]

  init(newestFirst nodes: [CausalNode]) { self.nodes = nodes }

  var isEmpty: Bool { nodes.isEmpty }

  /// Removes batches until they contain at least `nodeCount` entries.
  ///
  /// - Returns: the complete batches, and an error that names the first incomplete one, if there is one.
  mutating func next(nodeCount: Int) -> (batches: [Batch], failure: ViewError?) {
    var batches: [Batch] = []
    var batch: [CausalNode] = []
    var count = 0
    while count < nodeCount || !batch.isEmpty, let node = nodes.popLast() {
      let place = node.node.batch
      if place.index != UInt64(batch.count) || (batch.last.map { $0.node.key != node.node.key } ?? false) {
        let odd = batch.last ?? node
        return (batches, .incompleteBatch(key: odd.node.key, sequence: odd.node.seq))
      }
      batch.append(node)
      count += 1
      guard place.isLast else { continue }
      let valued = batch.allSatisfy { $0.node.value != nil } ? batch : batch.filter { $0.node.value != nil }
      batches.append(Batch(valued: valued, last: node))
      batch = []
    }
    return (batches, batch.last.map { .incompleteBatch(key: $0.node.key, sequence: $0.node.seq) })
  }
}
