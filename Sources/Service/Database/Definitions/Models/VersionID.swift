package import ByteCoding
import HypercoreCrypto

/// Names a version by its bytes, so that it is the same on all nodes and under any name of the model.
package struct VersionID: Sendable, Hashable, Comparable, CustomStringConvertible {
  /// Clients of model hubs take only ids of 40 hex digits.
  package static let byteCount = 20

  package let bytes: [UInt8]

  package init?(_ bytes: some Collection<UInt8>) {
    guard bytes.count == Self.byteCount else { return nil }
    self.bytes = Array(bytes)
  }

  package init(of version: [UInt8]) {
    bytes = Array(Blake2b.hash([Array("hypertools/version".utf8), version]).bytes.prefix(Self.byteCount))
  }

  package var description: String { Hex.encode(bytes) }
  /// The beginning, which people read and type.
  package var short: String { String(description.prefix(12)) }

  package static func < (a: Self, b: Self) -> Bool { a.bytes.lexicographicallyPrecedes(b.bytes) }
}

extension VersionID: CompactCodable {
  package func encode(into writer: inout Writer) { writer.buffer(bytes) }

  package init(from reader: inout Reader) throws(DecodingError) {
    bytes = try reader.buffer()
    guard bytes.count == Self.byteCount else {
      throw .invalid("The id of a version has an invalid size of \(bytes.count) bytes")
    }
  }
}
