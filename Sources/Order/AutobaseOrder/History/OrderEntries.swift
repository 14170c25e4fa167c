public import ByteCoding

/// The nodes of an ``OrderHistory`` in order. They are stored as columns of numbers, with writers numbered by first
/// appearance, so that a node takes about 40 bytes plus the part of its value that is kept.
public struct OrderEntries: RandomAccessCollection, Sendable {
  private struct Writer: Sendable {
    var key: Fixed32
    /// The length of its first node in this order.
    var first: UInt64 = 1
    /// The positions of its nodes, in the order of its log.
    var places: [Int32] = []
  }

  /// The properties of a node, without its references.
  private struct Item: Sendable {
    var name: PackedNode
    /// The index of its first head in the column of heads.
    var heads: UInt32
    var batch: UInt32
    /// The size of its value in bytes; `UInt32.max` without a value.
    var valueLength: UInt32
    /// The offset of its value in the column of values.
    var value: Int
    var isVote: Bool
    var isMerge: Bool
  }

  private let keptBytes: Int
  private var writers: [Writer] = []
  private var ranks: [Fixed32: Int] = [:]
  private var nodes: [Item] = []
  private var heads: [PackedNode] = []
  private var values: [UInt8] = []
  /// For each group of final nodes, the position after its last node.
  private var groupEnds: [Int32] = []

  init(keptBytes: Int) { self.keptBytes = Swift.max(keptBytes, 0) }

  public var startIndex: Int { 0 }
  public var endIndex: Int { nodes.count }

  /// All writers with a node in this order or referenced by one, by first appearance.
  public var keys: [Fixed32] { writers.map(\.key) }

  public subscript(index: Int) -> OrderHistory.Entry {
    let node = nodes[index]
    return OrderHistory.Entry(
      node: checkout(node.name), batch: UInt64(node.batch), value: value(index), valueLength: valueLength(index),
      heads: heads(index), isVote: node.isVote, isMerge: node.isMerge, group: group(index))
  }

  /// The node at a position.
  public func node(_ index: Int) -> Checkout { checkout(nodes[index].name) }

  /// The heads that the writer of the node at a position knew.
  public func heads(_ index: Int) -> [Checkout] {
    let end = index + 1 < nodes.count ? Int(nodes[index + 1].heads) : heads.count
    return heads[Int(nodes[index].heads)..<end].map(checkout)
  }

  /// The size of a node's value in bytes; nil in an acknowledgement.
  public func valueLength(_ index: Int) -> Int? {
    let length = nodes[index].valueLength
    return length == .max ? nil : Int(length)
  }

  /// The part of a node's value that is kept; nil in an acknowledgement.
  public func value(_ index: Int) -> [UInt8]? {
    guard let length = valueLength(index) else { return nil }
    let start = nodes[index].value
    return Array(values[start..<start + Swift.min(length, keptBytes)])
  }

  /// The group with which a node became final; nil in the tip.
  public func group(_ index: Int) -> Int? {
    guard index < groupEnds.last ?? 0 else { return nil }
    var (low, high) = (0, groupEnds.count - 1)
    while low < high {
      let middle = (low + high) / 2
      if groupEnds[middle] > index { high = middle } else { low = middle + 1 }
    }
    return low
  }

  /// The positions of a group's nodes.
  public func places(ofGroup group: Int) -> Range<Int> {
    Int(group == 0 ? 0 : groupEnds[group - 1])..<Int(groupEnds[group])
  }

  /// The position of a node; nil when it is not in this order.
  public func position(_ node: Checkout) -> Int? {
    guard let rank = ranks[node.key], node.length >= writers[rank].first else { return nil }
    let offset = node.length - writers[rank].first
    return offset < UInt64(writers[rank].places.count) ? Int(writers[rank].places[Int(offset)]) : nil
  }
}

extension OrderEntries {
  mutating func append(_ node: Node, group: Int?) {
    let rank = rank(node.writer.key)
    if writers[rank].places.isEmpty { writers[rank].first = node.length }
    assert(node.length == writers[rank].first + UInt64(writers[rank].places.count), "a log is in its own order")
    writers[rank].places.append(Int32(nodes.count))
    let start = (heads: UInt32(heads.count), value: values.count)
    for head in node.heads { heads.append(PackedNode(rank: self.rank(head.key), length: head.length)) }
    if let value = node.value { values.append(contentsOf: value.prefix(keptBytes)) }
    nodes.append(
      Item(
        name: PackedNode(rank: rank, length: node.length), heads: start.heads, batch: UInt32(clamping: node.batch),
        valueLength: node.value.map { UInt32(clamping: $0.count) } ?? .max, value: start.value,
        isVote: node.writer.indexer != nil, isMerge: node.isMerge))
    guard let group else { return }
    while groupEnds.count <= group { groupEnds.append(groupEnds.last ?? 0) }
    groupEnds[group] = Int32(nodes.count)
  }

  private mutating func rank(_ key: Fixed32) -> Int {
    if let rank = ranks[key] { return rank }
    ranks[key] = writers.count
    writers.append(Writer(key: key))
    return writers.count - 1
  }

  private func checkout(_ name: PackedNode) -> Checkout { Checkout(key: writers[name.rank].key, length: name.length) }
}

/// A node in one word: 24 bits for the rank of its writer, 40 for its length.
struct PackedNode: Sendable, Hashable {
  let word: UInt64

  init(word: UInt64) { self.word = word }

  init(rank: Int, length: UInt64) { word = UInt64(rank) << 40 | Swift.min(length, 1 << 40 - 1) }

  var rank: Int { Int(word >> 40) }
  var length: UInt64 { word & (1 << 40 - 1) }
}
