public import ByteCoding

/// Orders nodes as they are added and reports the changes: the ordering part of a base, without logs and views.
public final class NodeStream {
  /// The changes since the last update. Positions count through all nodes that were not final before.
  public struct Change: Sendable, Hashable {
    /// The number of leading nodes that have not moved.
    public var shared: Int
    /// The number of nodes after them that moved or are new since the last update.
    public var undo: Int
    /// The nodes that became final, in order.
    public var indexed: [Checkout]
    /// The number of nodes after them, whose positions are provisional.
    public var tipLength: Int
  }

  private let linearizer: Linearizer

  /// Creates an empty order. Each writer's nodes must be added from the start of its log.
  ///
  /// - Parameter indexers: the writers whose nodes are votes, in the order of the system view.
  public init(indexers: [Fixed32]) { linearizer = Linearizer(indexers: indexers) }

  /// Adds the next node of a writer.
  ///
  /// - Returns: false when the node references another writer's node that was not added yet.
  @discardableResult
  public func add(_ message: OplogMessage, of writer: Fixed32) -> Bool {
    let window = linearizer.open(writer, offset: 0)
    for head in message.heads where head.key != writer {
      guard let other = linearizer.window(head.key), other.length >= head.length else { return false }
    }
    linearizer.add(
      to: window, batch: message.batch, value: message.value, heads: message.heads,
      isOptimistic: message.optimistic ?? false)
    return true
  }

  /// Finds the nodes that have become final; nil when no node was added since the last call.
  public func update() -> Change? {
    guard let update = linearizer.update() else { return nil }
    var indexed: [Checkout] = []
    indexed.reserveCapacity(update.indexed.count)
    for node in update.indexed {
      indexed.append(Checkout(node))
      node.writer.shift()
    }
    return Change(shared: update.shared, undo: update.undo, indexed: indexed, tipLength: update.tip.count)
  }

  /// The nodes whose positions are provisional, in order.
  public var tip: [Checkout] { linearizer.tipNodes.map { Checkout($0) } }
}
