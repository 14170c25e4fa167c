import Autobase
import ByteCoding
import RecordStream

/// An order, with the records that are written for it.
protocol OrderedRecords {
  /// The core records.
  var passed: [StreamRecord] { get }
  /// Records of unknown types, by the node before which they are written.
  var others: [Checkout: [StreamRecord]] { get }
  /// Records of unknown types that follow all nodes.
  var lastOthers: [StreamRecord] { get }
  /// The number of nodes that have a place.
  var count: UInt64 { get }
  func forEach(_ body: (OrderPlace) throws -> Void) throws
}

/// A node in its place.
struct OrderPlace {
  let index: UInt64
  let isIndexed: Bool
  let node: Checkout
  /// As the block has them; the members of a piped record may have been edited.
  let batch: UInt64
  let value: [UInt8]?
  let record: StreamNode?

  /// Whether an indexer has written the log entry: it has signatures, or else begins the base.
  var isVote: Bool {
    // The block of a classic input has another layout, and is no vote.
    guard let block = record?.block, let message = try? OplogMessage(decoding: block) else { return false }
    return message.checkpoint != nil || message.heads.isEmpty
  }
}

/// The order of logs that are in memory as a whole.
struct CollectedOrder: OrderedRecords {
  let order: NodeOrder
  let input: OrderInput

  var passed: [StreamRecord] { input.passed }
  var others: [Checkout: [StreamRecord]] { input.others }
  var lastOthers: [StreamRecord] { input.lastOthers }
  var count: UInt64 { UInt64(order.indexed.count + order.tip.count) }

  func forEach(_ body: (OrderPlace) throws -> Void) throws {
    for (index, item) in [order.indexed, order.tip].joined().enumerated() {
      try body(
        OrderPlace(
          index: UInt64(index), isIndexed: index < order.indexed.count, node: item.node, batch: item.batch,
          value: item.value, record: input.record(item.node)))
    }
  }
}
