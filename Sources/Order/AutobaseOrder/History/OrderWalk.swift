package import ByteCoding

/// One pass through the logs of a base, in the same way as a running base orders them, through all its sets of indexers.
///
/// The pass hands each node to its caller when the node becomes final, and then forgets it. So it needs memory only
/// for the nodes that are not final yet.
package final class OrderWalk {
  /// The logs to order, and the state from which the order starts.
  package struct Input {
    var keys: [Fixed32]
    var epochs: [IndexerEpoch]
    var start: GraphStart?
    var length: (Fixed32) throws -> UInt64
    var source: (Fixed32) throws -> any MessageSource

    /// - Parameters:
    ///   - start: the final state at which the first epoch starts; nil for the beginning of the logs.
    ///   - length: the final length of a log in that state.
    package init(
      _ keys: [Fixed32], _ epochs: [IndexerEpoch], from start: GraphStart? = nil,
      length: @escaping (Fixed32) throws -> UInt64 = { _ in 0 }, source: @escaping (Fixed32) throws -> any MessageSource
    ) {
      (self.keys, self.epochs, self.start, self.length, self.source) = (keys, epochs, start, length, source)
    }
  }

  /// The graph of the last epoch, with the tip.
  private(set) var linearizer = Linearizer(indexers: [])
  /// The points at which logs could not be read further.
  private(set) var gaps: [NodeOrder.Gap] = []
  /// The final length of each log at the start. A log is added when it is first needed.
  private(set) var initialLengths: [Fixed32: UInt64]
  /// The final length of each of these logs now.
  private(set) var lengths: [Fixed32: UInt64]
  private var groupCount = 0

  /// Runs the pass.
  ///
  /// - Parameters:
  ///   - decided: called for each group of nodes that becomes final, with the merge that decided it.
  ///   - final: called for each final node in order, with the number of its group.
  init(
    _ input: Input, decided: (_ group: [Node], _ merge: Node?, Consensus) -> Void = { _, _, _ in },
    final: (Node, _ group: Int) -> Void
  ) throws {
    lengths = input.start?.lengths ?? [:]
    initialLengths = lengths
    var heads = input.start?.heads ?? []
    for epoch in input.epochs {
      var start = GraphStart(indexers: epoch.indexers, heads: heads)
      for key in start.writers { start.lengths[key] = try finalLength(key, input) }
      linearizer = Linearizer(start)
      try withoutActuallyEscaping(decided) { decided in
        let consensus = linearizer.consensus
        consensus.trace = { decided($0, $1, consensus) }
        defer { consensus.trace = nil }
        try order(input, through: epoch.end, final)
      }
      heads = epoch.heads
    }
  }

  private func finalLength(_ key: Fixed32, _ input: Input) throws -> UInt64 {
    if let length = lengths[key] { return length }
    let length = try input.length(key)
    lengths[key] = length
    initialLengths[key] = length
    return length
  }

  /// Loads and orders nodes until there are none left or `end` is final.
  private func order(_ input: Input, through end: Checkout?, _ final: (Node, Int) -> Void) throws {
    var readers = ReaderSet()
    func open(_ key: Fixed32) throws -> WriterReader {
      if let reader = readers[key] { return reader }
      let source = try input.source(key)
      let window = linearizer.open(key, offset: try finalLength(key, input))
      let reader = WriterReader(key: key, source: source, window: window)
      readers.insert(reader)
      return reader
    }
    for key in input.keys { _ = try open(key) }
    defer { gaps = readers.gaps }
    while true {
      let taken = try ReaderSet.load(readers.keys, into: linearizer, limit: 4096, known: { readers.keys }, open: open)
      if let update = linearizer.update() {
        let first = groupCount
        groupCount += update.groupEnds.count
        var group = 0
        for (i, node) in update.indexed.enumerated() {
          while update.groupEnds[group] <= i { group += 1 }
          final(node, first + group)
          lengths[node.writer.key] = node.length
          if Checkout(node) == end { return }
        }
        for node in update.indexed { node.writer.shift() }
      }
      if taken == 0 { return }
    }
  }
}
