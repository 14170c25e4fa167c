package import ByteCoding

/// The order of the nodes of several logs, without their contents and the reasons.
///
/// Neighbours from one log are kept as one run. So an outline takes 16 bytes for each change of the writer, however many
/// nodes lie between.
package struct OrderOutline {
  private struct Run {
    let first: PackedNode
    var count: UInt64
  }

  /// The writers that have nodes in this order, by first appearance.
  package private(set) var writers: [Fixed32] = []
  private var ranks: [Fixed32: Int] = [:]
  private var runs: [Run] = []
  /// The number of nodes: first the final ones, then the tip.
  package private(set) var count: UInt64 = 0
  package private(set) var indexedCount: UInt64 = 0
  /// The points at which logs could not be read further.
  package private(set) var gaps: [NodeOrder.Gap] = []
  /// See ``OrderHistory/systemLength``.
  package let systemLength: UInt64

  package init(_ input: OrderWalk.Input) throws {
    systemLength = input.start?.systemLength ?? 0
    var bare = input
    bare.source = { MessagesWithoutValues(whole: try input.source($0)) }
    let walk = try OrderWalk(bare) { node, _ in append(node) }
    indexedCount = count
    for node in walk.linearizer.tipNodes { append(node) }
    gaps = walk.gaps
  }

  /// The nodes in order.
  package var nodes: some Sequence<Checkout> {
    runs.lazy.flatMap { [writers] run in
      (0..<run.count).lazy.map { Checkout(key: writers[run.first.rank], length: run.first.length + $0) }
    }
  }

  private mutating func append(_ node: Node) {
    count += 1
    let key = node.writer.key
    if let last = runs.last, writers[last.first.rank] == key, last.first.length + last.count == node.length {
      runs[runs.count - 1].count += 1
      return
    }
    let rank = ranks[key] ?? writers.count
    if rank == writers.count {
      ranks[key] = rank
      writers.append(key)
    }
    runs.append(Run(first: PackedNode(rank: rank, length: node.length), count: 1))
  }
}

/// Values do not affect the order, and a graph of thousands of large ones would fill the memory.
private struct MessagesWithoutValues: MessageSource {
  let whole: any MessageSource
  var length: UInt64 { whole.length }

  func message(_ length: UInt64) throws -> OplogMessage {
    var message = try whole.message(length)
    if message.value != nil { message.value = [] }
    return message
  }
}
