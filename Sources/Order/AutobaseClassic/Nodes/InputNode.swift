public import ByteCoding

/// One entry of an input.
public struct InputNode: Hashable, Sendable {
  /// The core key of the input.
  public var key: Fixed32
  /// The position in the input, counted from 0.
  public var seq: UInt64
  /// The application's bytes; nil in an ack, an entry of an oplog without a value.
  public var value: [UInt8]?
  public var batch: BatchPosition
  /// The entries that the writer had seen, always including the previous entry of the same input. All entries of a
  /// batch have the clock of the last one.
  public var clock: CausalClock

  public init(key: Fixed32, seq: UInt64, value: [UInt8]?, batch: BatchPosition = .init(), clock: CausalClock) {
    self.key = key
    self.seq = seq
    self.value = value
    self.batch = batch
    self.clock = clock
  }

  /// Whether this entry depends on another one, because its clock covers that one.
  public func sees(_ other: InputNode) -> Bool { clock.covers(other.key, other.seq) }
}
