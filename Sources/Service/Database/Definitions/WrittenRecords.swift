import CompactEncoding
package import JSON
package import SchemaJSON

/// The reply of a write whose caller asks for the records as it has stored them (docs/reference/formats/databases.md §10.12).
package enum WrittenRecords {
  /// The member of a `write` that asks for it.
  package static let flag = "return"
  /// Why a write has held, and has no such reply.
  package static let missingText =
    "the write has taken effect, but the written records cannot be returned. Possible "
    + "causes: an earlier attempt of this write did not ask for the records, a compaction has "
    + "erased them, or they exceed 2 MiB or 252 levels of nesting"
  /// Many small patches can be about large records, and the note must fit into a block.
  private static let maximumSize = 2 << 20

  package static func areAsked(in write: JSON) throws(FormError) -> Bool { try write.flag(flag) }

  /// - Parameter changes: with puts for the patches.
  /// - Returns: nil if the records are too large.
  package static func note(of changes: [Change]) throws -> [UInt8]? {
    var bytes = prefixed(DatabaseOperation.Common.mergeEdit.rawValue, prefixed(UInt64(changes.count), []))
    for change in changes {
      let message = try change.kind == .delete ? [] : change.message()
      bytes += prefixed(UInt64(message.count), message)
      guard bytes.count <= maximumSize else { return nil }
    }
    return bytes
  }

  /// The puts in a noted reply, with nil for each delete; nil for the reply of a program.
  package static func puts(in note: [UInt8], _ definition: Definition) throws -> [Change?]? {
    var reader = Reader(note.span.bytes)
    guard try reader.uint() == DatabaseOperation.Common.mergeEdit.rawValue else { return nil }
    var puts: [Change?] = []
    for _ in 0..<(try reader.count()) {
      let message = try reader.buffer()
      puts.append(try message.isEmpty ? nil : definition.change(message))
    }
    return puts
  }
}
