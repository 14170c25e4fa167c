import ByteCoding
import Corestore
import HypercoreCrypto
import RegistryNode
import SystemPackage

/// The file `jobs` of a store: what ``JobScheduler`` remembers across restarts, after a hash of it.
///
/// It is not in the database, since it must not come back with a backup. Losing it is safe: the node then makes a
/// snapshot, and keeps its history longer.
struct JobFile: Equatable {
  var backup = JobRecord(subject: "", since: 0)
  var compaction = JobRecord(subject: "", since: 0)
  var marks = HistoryMarks()
  /// How long the node has run with scheduled jobs, in milliseconds.
  var uptime: UInt64 = 0
  /// The folder of the last good backup, with or without secrets.
  var usedFolder = ""

  static func read(in directory: String) -> Self {
    guard let file = try? FileDescriptor.open(directory + "/jobs", .readOnly, options: [.closeOnExec, .nonBlocking]),
      let bytes = try? file.closeAfter({ try file.bytes(1 << 20) }), case let body = Array(bytes.dropFirst(32)),
      bytes.starts(with: Blake2b.hash(body).bytes)
    else { return Self() }
    return (try? Self(decoding: body)) ?? Self()
  }

  func write(in directory: String) {
    let body = encoded()
    replaceStateFile(directory + "/jobs", with: Blake2b.hash(body).bytes + body)
  }
}

extension JobFile: CompactCodable {
  func encode(into writer: inout Writer) {
    for record in [backup, compaction] { writer.value(record) }
    writer.value(marks)
    writer.uint(uptime)
    writer.string(usedFolder)
  }

  init(from reader: inout Reader) throws(DecodingError) {
    (backup, compaction, marks, uptime) = try (reader.value(), reader.value(), reader.value(), reader.uint())
    usedFolder = try reader.string()
  }
}
