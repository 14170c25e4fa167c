package import ByteCoding
import HypercoreCrypto
package import JSON

/// Names a conflict in the same way at every node (ADR 58).
///
/// The first half is a hash of the writes in conflict. The second half is a hash of the first half and of the names of their
/// records. So a node can tell from a request alone whose conflict a caller is ending, even if that node lacks the history.
package struct ConflictID: Hashable, Sendable, CustomStringConvertible {
  private let writes: UInt64
  private let seal: UInt64

  /// - Parameter names: see ``RecordCollection/name(of:)``.
  package init(writes: [UInt8], names: [JSON]) {
    self.writes = Self.number(Blake2b.hash(writes).bytes)
    seal = Self.seal(self.writes, names)
  }

  /// Nil unless the text has 32 hex digits.
  package init?(_ text: String) {
    guard let bytes = Hex.decode(text), bytes.count == Self.size else { return nil }
    self.init(bytes: bytes)
  }

  private init(bytes: [UInt8]) {
    writes = Self.number(bytes)
    seal = Self.number(bytes.dropFirst(8))
  }

  package var bytes: [UInt8] { Self.bytes(writes) + Self.bytes(seal) }
  package var description: String { Hex.encode(bytes) }

  /// Whether the records of the conflict have exactly these names, in any order.
  package func isAbout(_ names: [JSON]) -> Bool { seal == Self.seal(writes, names) }

  private static let size = 16

  private static func seal(_ writes: UInt64, _ names: [JSON]) -> UInt64 {
    let texts = Set(names.map { $0.utf8() }).sorted { $0.lexicographicallyPrecedes($1) }
    let input = Writer.bytes {
      $0.raw(bytes(writes))
      for text in texts { $0.buffer(text) }
    }
    return number(Blake2b.hash(input).bytes)
  }

  private static func number(_ bytes: some Sequence<UInt8>) -> UInt64 {
    bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
  }

  private static func bytes(_ number: UInt64) -> [UInt8] {
    stride(from: 56, through: 0, by: -8).map { UInt8(truncatingIfNeeded: number >> $0) }
  }
}

extension ConflictID: CompactCodable {
  package func encode(into writer: inout Writer) { writer.raw(bytes) }

  package init(from reader: inout Reader) throws(DecodingError) { self.init(bytes: try reader.raw(count: Self.size)) }
}
