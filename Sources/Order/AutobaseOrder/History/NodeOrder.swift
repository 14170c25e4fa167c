public import ByteCoding

/// The messages of one writer, from the start of its log.
public struct WriterMessages: Sendable {
  /// The key of the writer's log.
  public var key: Fixed32
  /// The messages, in the order of the log.
  public var messages: [OplogMessage]

  /// Creates the messages of one writer.
  public init(key: Fixed32, messages: [OplogMessage] = []) {
    self.key = key
    self.messages = messages
  }
}

/// The order of a set of nodes, computed without a store or views.
public struct NodeOrder: Sendable {
  /// An ordered node.
  public struct Item: Sendable, Hashable {
    /// The writer's key, and the node's position in the log, counted from 1.
    public var node: Checkout
    /// Blocks left in its atomic batch, including this one.
    public var batch: UInt64
    /// The value that the application appended; nil in an acknowledgement.
    public var value: [UInt8]?
    /// The heads that its writer knew.
    public var heads: [Checkout]
  }

  /// The point at which a writer's log cannot be read further.
  public struct Gap: Sendable, Hashable {
    /// The first node that cannot be placed.
    public var node: Checkout
    /// The node that it references and that is not in the input; nil when its message is invalid or its batch is
    /// incomplete.
    public var missing: Checkout?
    /// The length at which a block of the node's batch is not stored.
    public var unstored: UInt64?
  }

  /// The nodes whose positions are final, whatever is added later.
  public var indexed: [Item] = []
  /// The nodes after them, in provisional order.
  public var tip: [Item] = []
  /// The points at which logs could not be read further.
  public var gaps: [Gap] = []
}

extension [WriterMessages] {
  /// The writers in their order, and all messages of each.
  func joined() -> (keys: [Fixed32], messages: [Fixed32: [OplogMessage]]) {
    var messages: [Fixed32: [OplogMessage]] = [:]
    var keys: [Fixed32] = []
    for log in self {
      if messages[log.key] == nil {
        keys.append(log.key)
        // Assign instead of appending, so that the array is shared and not copied.
        messages[log.key] = log.messages
      } else {
        messages[log.key, default: []] += log.messages
      }
    }
    return (keys, messages)
  }
}

extension NodeOrder {
  /// Orders all nodes of the given logs.
  ///
  /// Membership is ignored: every given log counts, and the indexers are the given ones. (A running base learns its
  /// members by applying nodes, and starts with its bootstrap writer as the only indexer.)
  ///
  /// - Parameters:
  ///   - logs: the messages of each writer; a repeated key continues the same log.
  ///   - indexers: the writers whose nodes are votes, in the order of the system view.
  public init(_ logs: [WriterMessages], indexers: [Fixed32]) throws {
    let (keys, messages) = logs.joined()
    let linearizer = Linearizer(indexers: indexers)
    var readers = ReaderSet()
    func open(_ key: Fixed32) -> WriterReader {
      if let reader = readers[key] { return reader }
      let source = GivenMessages(list: messages[key] ?? [])
      let reader = WriterReader(key: key, source: source, window: linearizer.open(key, offset: 0))
      readers.insert(reader)
      return reader
    }
    for key in keys { _ = open(key) }
    // Load a few nodes at a time, so that final nodes leave the graph early.
    var isDone = false
    while !isDone {
      isDone =
        try ReaderSet.load(readers.keys, into: linearizer, limit: 256, known: { readers.keys }, open: { open($0) }) == 0
      guard let update = linearizer.update() else { continue }
      for node in update.indexed {
        indexed.append(Item(node))
        node.writer.shift()
      }
    }
    tip = linearizer.tipNodes.map { Item($0) }
    gaps = readers.gaps
  }
}

extension ReaderSet {
  /// The points at which logs could not be read further. Call this after loading has finished.
  var gaps: [NodeOrder.Gap] {
    all.filter { !$0.isIdle }.map { reader in
      NodeOrder.Gap(
        node: Checkout(key: reader.key, length: reader.window.length + 1), missing: reader.missing,
        unstored: reader.unstored)
    }
  }
}

extension NodeOrder {
  /// Takes the order from a history that has kept all values.
  public init(_ history: OrderHistory) {
    let items = history.entries.map { entry in
      Item(node: entry.node, batch: entry.batch, value: entry.value, heads: entry.heads)
    }
    indexed = Array(items[..<history.indexedCount])
    tip = Array(items[history.indexedCount...])
    gaps = history.gaps
  }
}

extension NodeOrder.Item {
  package init(_ node: Node) {
    self.node = Checkout(key: node.writer.key, length: node.length)
    batch = node.batch
    value = node.value
    heads = node.heads
  }
}

struct GivenMessages: MessageSource {
  let list: [OplogMessage]
  var length: UInt64 { UInt64(list.count) }
  func message(_ length: UInt64) -> OplogMessage { list[Int(length) - 1] }
}
