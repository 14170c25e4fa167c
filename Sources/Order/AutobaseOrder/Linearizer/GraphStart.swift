package import ByteCoding

/// A final state from which a graph can start: the indexers from that point on, the heads of the indexed nodes, and the
/// final length of each log.
package struct GraphStart {
  /// The length of the system view in that state; 0 at the beginning of the base.
  package var systemLength: UInt64 = 0
  /// The indexers, in the order of the system view.
  package var indexers: [Fixed32]
  /// The heads of the indexed nodes.
  var heads: [Checkout] = []
  /// The final lengths of the logs of indexers and heads.
  package var lengths: [Fixed32: UInt64] = [:]

  package init(systemLength: UInt64 = 0, indexers: [Fixed32], heads: [Checkout] = []) {
    self.systemLength = systemLength
    self.indexers = indexers
    self.heads = heads
  }

  package var writers: [Fixed32] { indexers + heads.map(\.key) }
}

extension Linearizer {
  /// Creates a linearizer that continues after a final state.
  package convenience init(_ start: GraphStart) {
    self.init(indexers: start.indexers, heads: start.heads) { start.lengths[$0] ?? 0 }
  }
}
