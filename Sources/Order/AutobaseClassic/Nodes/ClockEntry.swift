public import ByteCoding

/// An element of a stored clock: an input and the sequence number of its newest covered entry.
///
/// Encoded as `key fixed32, seq uint`.
public struct ClockEntry: Hashable, Sendable {
  /// The core key of the input.
  public var key: Fixed32
  /// The sequence number of the newest covered entry.
  public var seq: UInt64

  public init(key: Fixed32, seq: UInt64) {
    self.key = key
    self.seq = seq
  }

  static let minimumSize = 33
}

extension ClockEntry: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.fixed32(key)
    writer.uint(seq)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    key = try reader.fixed32()
    seq = try reader.uint()
  }
}

extension CausalClock {
  /// Makes a clock from its elements. If a key is repeated, the last one counts.
  public init(_ entries: some Sequence<ClockEntry>) {
    table = ClockTable(entries.map { (key: $0.key, length: $0.seq &+ 1) })
  }
}
