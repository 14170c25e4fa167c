import ByteCoding
import HypercoreCrypto

/// A card as it is sent and stored: signed, and passed on without decoding its statement.
///
/// `writer(32) ‖ uint sequence ‖ buffer statement ‖ signature(64)`. The key of the writer's log signs
/// `namespace("hypertools/node-card", 0) ‖ registry key ‖ sequence (8 bytes, little endian) ‖ statement`.
struct SealedCard: Hashable, Sendable {
  /// The core key of the log that the node writes.
  var writer: Fixed32
  /// Grows with every card of the writer: the card with the highest sequence is the newest.
  var sequence: UInt64
  /// The encoded statement; see ``NodeCard``.
  var statement: [UInt8]
  var signature: [UInt8]

  /// The longest statement that this node accepts, in bytes.
  static let maximumStatementSize = 4_096
  /// The size of a card with an empty statement, in bytes.
  static let minimumSize = 32 + 1 + 1 + 64

  static func signable(registry: Fixed32, sequence: UInt64, statement: [UInt8]) -> [UInt8] {
    let number = (0..<8).map { UInt8(truncatingIfNeeded: sequence >> (8 * $0)) }
    return constant.bytes + registry.bytes + number + statement
  }

  private static let constant = namespace("hypertools/node-card", 0)
}

extension SealedCard: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.fixed32(self.writer)
    writer.uint(sequence)
    writer.buffer(statement)
    writer.raw(signature)
  }

  init(from reader: inout Reader) throws(DecodingError) {
    writer = try reader.fixed32()
    sequence = try reader.uint()
    statement = try reader.buffer()
    signature = try reader.fixed64()
  }
}
