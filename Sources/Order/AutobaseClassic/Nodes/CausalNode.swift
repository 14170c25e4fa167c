/// An entry of an input with its position in the causal order.
public struct CausalNode: Hashable, Sendable {
  /// The entry.
  public var node: InputNode
  /// The prefix clock: the newest entry of each input at this position of the order, including this entry. All entries
  /// of a batch have the prefix clock of the last one.
  public var clock: CausalClock
  /// The number of entries that the prefix clock covers.
  public var operations: UInt64

  /// Makes an entry with its position.
  public init(node: InputNode, clock: CausalClock, operations: UInt64) {
    self.node = node
    self.clock = clock
    self.operations = operations
  }
}
