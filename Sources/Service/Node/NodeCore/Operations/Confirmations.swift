public import ByteCoding
import Registry

/// Which operations are supported by members that send no heartbeats. An operator vouches for them.
/// Other members pass this on in their heartbeats, in key order: `uint count ‖ (writer(32) ‖ uint operations)…`.
/// A member supports that many operations, from the lowest id.
public struct Confirmations: Sendable, Hashable {
  private var counts: [Fixed32: UInt64]

  init() { counts = [:] }

  /// States that `writers` know all operations that this program knows.
  public init(_ writers: some Sequence<Fixed32>) {
    counts = Dictionary(writers.map { ($0, UInt64(RegistryOperation.ids.count)) }, uniquingKeysWith: max)
  }

  func knows(_ writer: Fixed32, _ operation: UInt64) -> Bool {
    counts[writer, default: 0] > RegistryOperation.ids.count { $0 < operation }
  }

  /// Keeps the higher number for each member, since a program does not forget operations.
  mutating func merge(_ other: Confirmations) { counts.merge(other.counts, uniquingKeysWith: max) }

  /// The first 64 confirmations, which fit into a heartbeat.
  var forCard: Confirmations {
    var limited = self
    limited.counts = Dictionary(uniqueKeysWithValues: sorted.prefix(64).map { ($0.key, $0.value) })
    return limited
  }

  private var sorted: [(key: Fixed32, value: UInt64)] { counts.sorted { $0.key < $1.key } }
}

extension Confirmations: CompactCodable {
  public func encode(into writer: inout Writer) {
    writer.uint(UInt64(counts.count))
    for (key, count) in sorted {
      writer.fixed32(key)
      writer.uint(count)
    }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    self.init()
    for _ in 0..<(try reader.count(minimumSize: 33)) {
      let key = try reader.fixed32()
      counts[key] = try reader.uint()
    }
  }
}
