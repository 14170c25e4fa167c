public import ByteCoding

/// A block of a view, with its position in the order.
public struct OutputNode: Hashable, Sendable {
  /// The core key of the input whose entry caused the block.
  public var change: Fixed32
  /// The prefix clock at this position of the order.
  public var clock: CausalClock
  /// The value that was appended to the view.
  public var value: [UInt8]
  /// The position among the blocks that the same apply call appended.
  public var batch: BatchPosition
  /// The number of entries that the clock covers.
  public var operations: UInt64

  /// Makes a block of a view. `operations` are computed from the clock.
  public init(change: Fixed32, clock: CausalClock, value: [UInt8], batch: BatchPosition = .init()) {
    self.change = change
    self.clock = clock
    self.value = value
    self.batch = batch
    operations = clock.operations
  }
}
