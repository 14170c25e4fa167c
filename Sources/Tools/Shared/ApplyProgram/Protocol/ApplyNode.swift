public import HypercoreCrypto

/// A value at its position in the order, as the program receives it.
public struct ApplyNode: Sendable, Hashable {
  /// Members that only nodes of a base with consensus have.
  public struct Base: Sendable, Hashable {
    /// The heads that its writer knew.
    public var heads: [Checkout]
    /// Whether its place is final.
    public var isIndexed: Bool
    /// Whether its writer was not a member.
    public var isOptimistic: Bool
    /// Whether its log has the key of the base.
    package var isOfFounder = false

    /// What a base says of a node.
    public init(heads: [Checkout], isIndexed: Bool, isOptimistic: Bool = false) {
      self.heads = heads
      self.isIndexed = isIndexed
      self.isOptimistic = isOptimistic
    }
  }

  /// Members that only nodes of a classic view have.
  public struct Classic: Sendable, Hashable {
    /// What its writer had seen, by key.
    public var clock: [Checkout]
    /// All that lies before it in the order, and the node itself, by key.
    public var prefix: [Checkout]
    public var operations: UInt64

    /// What a causal stream says of a node.
    public init(clock: [Checkout], prefix: [Checkout], operations: UInt64) {
      self.clock = clock
      self.prefix = prefix
      self.operations = operations
    }
  }

  public var position: Checkout
  public var value: [UInt8]
  /// The position in the atomic batch, from 0.
  public var batchIndex: UInt64
  /// The number of nodes that follow in the batch.
  public var batchRest: UInt64
  /// Set for a base with consensus.
  public var base: Base?
  /// Set for a classic view.
  public var classic: Classic?

  public init(
    position: Checkout, value: [UInt8], batchIndex: UInt64 = 0, batchRest: UInt64 = 0, base: Base? = nil,
    classic: Classic? = nil
  ) {
    self.position = position
    self.value = value
    self.batchIndex = batchIndex
    self.batchRest = batchRest
    self.base = base
    self.classic = classic
  }
}
