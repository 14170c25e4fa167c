import ArgumentParser
import ByteCoding
import Corestore
import Hypercore
import RecordStream
import StoreToolKit
import ToolKit

struct CatCommand: ParsableCommand {
  static let configuration = CommandConfiguration(commandName: "cat", abstract: "Write the blocks of logs.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var records: RecordOptions

  @Flag(name: .customLong("json"), help: "Write records of hc-stream(5).")
  var json = false

  @Flag(name: .customLong("oplog"), help: "Decode Autobase messages, and write them as log entries, see hc-stream(5).")
  var oplog = false

  @OptionGroup var stream: StreamOptions

  @Flag(name: .customLong("raw"), help: "Write blocks with nothing between them.")
  var raw = false

  @Flag(name: .customLong("binary"), help: "Write binary data even to a terminal.")
  var binary = false

  @Flag(name: [.customShort("f"), .customLong("follow")], help: "Also write blocks that are appended later.")
  var follow = false

  @Option(
    name: [.customShort("r"), .customLong("range")], parsing: .unconditional,
    help: ArgumentHelp("Only these blocks: 3..7, 3.., ..7, -10.., or one.", valueName: "range"))
  var range = BlockRange.all

  @Option(name: .customLong("tail"), help: ArgumentHelp("Only the last blocks, as --range -N..", valueName: "n"))
  var tail: UInt64?

  @Option(
    name: .customLong("archive"),
    help: ArgumentHelp("Read the logs of an archive instead of a store.", valueName: "file"), completion: .file())
  var archive: String?

  @Argument(help: "The logs: names or keys.")
  var log: [LogReference] = []

  func validate() throws {
    if archive != nil, follow { throw ValidationError("an archive does not grow: --follow is for a store") }
    if log.isEmpty, archive == nil { throw ValidationError("a log is needed") }
    if [records.null, records.lengthPrefixed, raw, isStream].count(where: { $0 }) > 1 {
      throw ValidationError("only one of --null, --length-prefixed, --raw and --json or --frames can be given")
    }
    if tail != nil, range != .all { throw ValidationError("only one of --tail and --range can be given") }
    if follow, !range.isOpen { throw ValidationError("--follow needs a range without an end") }
  }

  func run() throws {
    if let archive { return try run(archive: archive) }
    // Made before the first read, so that no commit in between is missed.
    let watcher = follow ? StoreWatcher(directory: try location.resolve().path) : nil
    let store = try location.open(isReadOnly: true)
    let writer = try BlockWriter(format: format, framing: stream.framing, force: binary)
    // Only records of hc-stream(5) have an end record to write.
    let termination = follow && isStream ? try Signals.catchEndOfStream() : -1
    // Read all heads in one transaction, so that references between the logs are complete.
    let sources = try store.read {
      let names = isStream ? try LogNames(store) : nil
      return try log.map { reference in
        let found = try reference.find(in: store)
        found.warnOfConflict(as: reference.text)
        return try BlockSource(
          found, as: reference.text, in: store, range: selected, name: names?[found.key], follows: follow)
      }
    }
    for source in sources {
      try writer.open(source.record)
      try source.copy(to: writer)
    }
    guard let watcher else { return try writer.end() }
    try writer.flush()
    while Signals.termination == nil {
      for source in sources {
        if let length = try source.update() { try writer.truncate(source, to: length) }
        try source.copy(to: writer)
      }
      try writer.flush()
      _ = watcher.wait(timeoutMilliseconds: 60_000, orReadable: termination)
      try store.checkFiles()
    }
    try writer.end()
    try Signals.passOnTermination()
  }

  private func run(archive: String) throws {
    let logs = try ArchiveLogs(path: archive).find(log)
    let sources = try logs.map { try ArchivedBlocks($0.log, as: $0.text, range: selected) }
    let writer = try BlockWriter(format: format, framing: stream.framing, force: binary)
    for source in sources {
      try writer.open(source.record)
      try source.forEach { index, block in try writer.write(block, at: index, of: source) }
    }
    try writer.end()
  }

  private var selected: BlockRange { tail.map { BlockRange(last: $0) } ?? range }

  private var isStream: Bool { json || oplog || stream.frames }

  private var format: BlockWriter.Format {
    if oplog { return .nodes }
    if isStream { return .blocks }
    if raw { return .raw }
    if records.lengthPrefixed { return .lengthPrefixed }
    return .terminated(records.null ? 0 : 0x0a)
  }
}
