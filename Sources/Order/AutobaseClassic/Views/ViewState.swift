import Hypercore

/// The contents of a view: the first blocks of an output, followed by entries that are only in memory.
struct ViewState {
  /// The output that contains the first blocks; nil when all are in memory.
  var trunk: OutputLog?
  /// The number of the output's blocks that belong to the view.
  var trunkLength: UInt64 = 0
  /// The entries that are only in memory.
  var nodes: [OutputNode] = []
  /// The ends of apply calls that appended nothing, oldest first. For the other calls, the blocks themselves show the
  /// ends.
  var quietMarks: [ViewMark] = []

  var length: UInt64 { trunkLength + UInt64(nodes.count) }

  func node(at index: UInt64) throws -> OutputNode {
    guard index < length else { throw LogError.blockNotAvailable(index: index, length: length) }
    if index < trunkLength, let trunk { return try trunk.node(at: index) }
    return nodes[Int(index - trunkLength)]
  }

  mutating func cut(to mark: ViewMark) {
    if mark.length <= trunkLength {
      trunkLength = mark.length
      nodes = []
    } else {
      nodes.removeSubrange(Int(mark.length - trunkLength)...)
    }
    while let last = quietMarks.last, last.operations > mark.operations { quietMarks.removeLast() }
  }

  /// Uses the blocks of an output instead of those in memory, as far as they are equal.
  mutating func rest(on outputs: [OutputLog]) {
    var best: (output: OutputLog, length: UInt64)?
    for output in outputs where output.log.length > best?.length ?? trunkLength {
      let other = ViewState(trunk: output, trunkLength: output.log.length)
      guard var shared = try? sharedLength(with: other, from: trunkLength), shared > trunkLength else { continue }
      let last = nodes[Int(shared - 1 - trunkLength)].batch
      if !last.isLast { shared -= min(last.index + 1, shared) }
      if shared > best?.length ?? trunkLength { best = (output, shared) }
    }
    guard let best else { return }
    nodes.removeSubrange(..<Int(best.length - trunkLength))
    (trunk, trunkLength) = best
  }

  /// The number of first blocks that this view shares with another one.
  ///
  /// Views of the same inputs are equal up to some block and differ from there on, so few blocks need to be compared.
  ///
  /// - Parameter start: the number of blocks that are known to be equal, or need not be compared.
  func sharedLength(with other: ViewState, from start: UInt64 = 0) throws -> UInt64 {
    var (low, high) = (start, min(length, other.length))
    var index = high
    while low < high {
      index = index == high ? high - 1 : low + (high - low) / 2
      if try node(at: index) == other.node(at: index) { low = index + 1 } else { high = index }
    }
    return low
  }

  /// A copy that later changes of the output do not affect.
  func snapshot() throws -> ViewState {
    var copy = self
    copy.trunk = trunkLength > 0 ? try trunk?.snapshot() : nil
    return copy
  }

  /// Runs `body`. Many reads of the output inside it cost its storage little more than one.
  func reading<R>(_ body: () throws -> R) throws -> R {
    if let trunk { try trunk.log.reading(body) } else { try body() }
  }
}
