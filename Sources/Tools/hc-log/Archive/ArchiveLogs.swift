import ByteCoding
import Hypercore
import HypercoreArchive
import RecordStream
import StoreToolKit
import ToolKit

/// Finds the logs of an archive by the names or keys that users give.
struct ArchiveLogs {
  let path: String
  let logs: [ArchivedLog]

  init(path: String) throws {
    if path == "-" {
      throw ToolError(
        .usage, "this command needs the archive as a file, and cannot read it from standard input",
        hint: "`hc-log import` can read an archive from a pipe")
    }
    self.path = path
    try OutputGuard.willRead(path)
    logs = try ArchiveFile(path: path).logs
  }

  /// The logs with these names or keys. Without any, the only log in the archive.
  func find(_ references: [LogReference]) throws -> [(log: ArchivedLog, text: String)] {
    if references.isEmpty, logs.count == 1 { return [(logs[0], logs[0].head.name ?? "the log")] }
    if references.isEmpty {
      throw ToolError(
        .usage, "the archive has \(logs.count) logs: name the ones to read",
        hint: "`hc-log ls --archive \(SafeText.word(path))` lists them")
    }
    return try references.map { reference in
      let named = logs.filter { $0.key == reference.key || $0.head.name?.isExactly(reference.text) == true }
      let shown = logs.lazy.filter { $0.head.name.map { SafeText.shows($0, as: reference.text) } == true }
      func byShortKey() throws -> ArchivedLog? {
        let key = try ShortKey(reference.text)?.key(among: logs.map(\.key), of: "logs")
        return logs.first { $0.key == key }
      }
      guard let log = try named.first ?? shown.first ?? byShortKey() else {
        throw ToolError(
          .negative, "the archive has no log \(reference.text)",
          hint: "`hc-log ls --archive \(SafeText.word(path))` lists the logs in the archive")
      }
      return (log, reference.text)
    }
  }
}

/// The blocks of an archived log that `hc-log cat` writes.
final class ArchivedBlocks: BlockOrigin {
  private let log: ArchivedLog
  let text: String
  let key: Fixed32
  let fork: UInt64
  let range: Range<UInt64>

  init(_ log: ArchivedLog, as text: String, range: BlockRange) throws {
    guard let blocks = range.resolve(length: log.length) else {
      throw ToolError(.negative, "the requested blocks are outside \(text), which has \(counted(log.length, "block"))")
    }
    self.log = log
    self.text = text
    self.range = blocks
    key = log.key
    fork = log.fork
  }

  /// The record before the blocks.
  var record: StreamCore {
    let head = log.head
    var record = StreamCore(core: key, length: head.tree.length, fork: fork)
    record.name = head.name
    record.byteLength = head.tree.byteLength
    record.manifest = head.manifest?.encoded()
    record.treeHash = head.tree.hash
    record.signature = head.signature
    return record
  }

  func forEach(_ body: (UInt64, [UInt8]) throws -> Void) throws {
    for index in range {
      let block: [UInt8]
      do { block = try log.block(at: index) } catch LogError.blockNotAvailable {
        throw ToolError(
          .negative, "block \(index) of \(text) is not in the archive",
          hint: "pass --range \(index + 1).. to continue after the missing block"
        )
      }
      try body(index, block)
    }
  }
}
