package import ByteCoding
import Glibc
package import JSON

/// How many lost writes a node has found. The file `conflict-index` of its store begins with these counts, so tools and
/// stages read them there.
package struct ConflictCounts: Equatable, Sendable {
  package static let file = "/conflict-index"
  /// The file that releases before 0.6.0 wrote instead. Its counts lack ``open``.
  package static let earlierFile = "/conflicts"

  /// The file with the count of the ``alarming`` conflicts. It exists only while there are any.
  private static let alarmFile = "/conflict-alarm"

  package var refused: UInt64 = 0
  package var replaced: UInt64 = 0
  /// The conflicts of both kinds that a merge has caused, apart from the closed ones.
  package var ofMerges: UInt64 = 0
  /// The conflicts that still await a repair or a dismissal, as far as the node has their history.
  package var open: UInt64 = 0
  /// The open conflicts, apart from those from before the last member's upgrade to 0.7.0.
  package var alarming: UInt64 = 0

  package init() {}

  package init(in directory: String) {
    let present = readStateFile(directory + Self.file, limit: 40)
    let bytes = present ?? readStateFile(directory + Self.earlierFile, limit: 40) ?? []
    var reader = Reader(bytes.span.bytes)
    // A node makes a damaged file again.
    self = (try? present != nil ? Self(from: &reader) : Self(earlier: &reader)) ?? Self()
    guard open > 0, let text = readStateFile(directory + Self.alarmFile, limit: 20) else { return }
    alarming = UInt64(String(decoding: text, as: UTF8.self)) ?? 0
  }

  /// - Returns: false if the old count stays.
  package func writeAlarm(in directory: String) -> Bool {
    let path = directory + Self.alarmFile
    return alarming > 0 ? replaceStateFile(path, with: Array("\(alarming)".utf8)) : unlink(path) == 0 || errno == ENOENT
  }

  package var text: String { "\(refused) refused, \(replaced) replaced" }
  package var json: JSON {
    ["refused": .integer(Int64(clamping: refused)), "replaced": .integer(Int64(clamping: replaced))]
  }

  /// Adds the members of a status.
  package func add(to status: inout JSONObject) {
    status["conflicts"] = json
    status["openConflicts"] = .integer(Int64(clamping: open))
  }
}

extension ConflictCounts: CompactCodable {
  package func encode(into writer: inout Writer) {
    for count in [refused, replaced, ofMerges, open] { writer.uint(count) }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    try self.init(earlier: &reader)
    open = try reader.uint()
  }

  /// Reads the beginning of the ``earlierFile``.
  package init(earlier reader: inout Reader) throws(DecodingError) {
    (refused, replaced, ofMerges) = try (reader.uint(), reader.uint(), reader.uint())
  }
}
