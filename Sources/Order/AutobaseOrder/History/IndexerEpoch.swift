public import ByteCoding

/// A part of the order with the same indexers. It ends with the node that made the next indexers active by becoming
/// final.
public struct IndexerEpoch: Sendable, Hashable {
  /// The active indexers, in the order of the system view.
  public var indexers: [Fixed32]
  /// The last node of the epoch, which changed the indexers; nil in the last epoch.
  public var end: Checkout?
  /// The heads of all nodes indexed by then.
  public var heads: [Checkout]

  public init(indexers: [Fixed32], end: Checkout? = nil, heads: [Checkout] = []) {
    self.indexers = indexers
    self.end = end
    self.heads = heads
  }
}
