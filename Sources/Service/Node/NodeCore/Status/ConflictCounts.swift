package import ByteCoding
package import JSON

/// How many lost writes a node has found. The file `conflicts` of its store begins with them, so tools and stages read
/// them there.
package struct ConflictCounts: Equatable, Sendable {
  package static let file = "/conflicts"

  package var refused: UInt64 = 0
  package var replaced: UInt64 = 0
  /// Those of both kinds that a merge has caused, and not only a condition that failed at the called node.
  package var ofMerges: UInt64 = 0

  package init() {}

  package init(in directory: String) {
    let bytes = readStateFile(directory + Self.file, limit: 32) ?? []
    var reader = Reader(bytes.span.bytes)
    self = (try? Self(from: &reader)) ?? Self()
  }

  package var text: String { "\(refused) refused, \(replaced) replaced" }
  package var json: JSON {
    ["refused": .integer(Int64(clamping: refused)), "replaced": .integer(Int64(clamping: replaced))]
  }
}

extension ConflictCounts: CompactCodable {
  package func encode(into writer: inout Writer) { for count in [refused, replaced, ofMerges] { writer.uint(count) } }

  package init(from reader: inout Reader) throws(DecodingError) {
    (refused, replaced, ofMerges) = try (reader.uint(), reader.uint(), reader.uint())
  }
}
