import ArgumentParser
import Autobase
import Corestore
import Hypercore
import HypercoreCrypto
import RecordStream
import RegistryNode
import StoreToolKit
import ToolKit

struct CatCommand: ParsableCommand {
  static let configuration = CommandConfiguration(commandName: "cat", abstract: "Print the blocks of logs.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var records: RecordOptions

  @Flag(name: .customLong("json"), help: "Print the blocks as JSON records, see hc-stream(5).")
  var json = false

  @Flag(name: .customLong("oplog"), help: "Decode Autobase messages, and print them as log entries, see hc-stream(5).")
  var oplog = false

  @OptionGroup var stream: StreamOptions

  @Flag(name: .customLong("raw"), help: "Print the blocks without any separator.")
  var raw = false

  @Flag(name: .customLong("binary"), help: "Write binary data even to a terminal.")
  var binary = false

  @Flag(
    name: [.customShort("f"), .customLong("follow"), .customLong("live")],
    help: "Keep running, and print blocks as they are appended.")
  var follow = false

  @Flag(
    name: .customLong("writers"),
    help: """
      Print the logs of all writers of the store's database. If you name a \
      log, use the base that contains that log instead.
      """)
  var writers = false

  @Option(
    name: [.customShort("r"), .customLong("range")], parsing: .unconditional,
    help: ArgumentHelp("Only these blocks: a range (3..7, 3.., ..7, -10..) or one block number.", valueName: "range"))
  var range = BlockRange.all

  @Option(name: .customLong("tail"), help: ArgumentHelp("Only the last n blocks.", valueName: "n"))
  var tail: UInt64?

  @Option(
    name: .customLong("archive"),
    help: ArgumentHelp("Read the logs of an archive instead of a store.", valueName: "file"), completion: .file())
  var archive: String?

  @Argument(help: "The logs: names or keys.")
  var log: [LogReference] = []

  func validate() throws {
    if archive != nil, follow {
      throw ValidationError("--follow cannot be combined with --archive, because an archive does not grow")
    }
    if log.isEmpty, archive == nil, !writers { throw ValidationError("give the name or key of a log to print") }
    if writers, archive != nil { throw ValidationError("--writers cannot be combined with --archive") }
    if writers, log.count > 1 { throw ValidationError("--writers accepts at most one log, which identifies the base") }
    if [records.null, records.lengthPrefixed, raw, isStream].count(where: { $0 }) > 1 {
      throw ValidationError(
        "choose only one output format: --null, --length-prefixed, --raw, or a "
          + "stream of records (such as --json or --frames)")
    }
    if tail != nil, range != .all { throw ValidationError("only one of --tail and --range can be given") }
    if follow, !range.isOpen { throw ValidationError("with --follow, --range must be open-ended, such as 3..") }
  }

  func run() throws {
    if let archive { return try run(archive: archive) }
    // Made before the first read, so that no commit in between is missed.
    let watcher = follow ? StoreWatcher(directory: try location.resolve().path) : nil
    let store = try location.open(isReadOnly: true)
    let writer = try BlockWriter(format: format, framing: stream.framing, force: binary)
    // Only records of hc-stream(5) have an end record to write.
    let termination = follow && isStream ? try Signals.catchEndOfStream() : -1
    let first = try writers ? logOfBase(in: store) : nil
    var base = try first.map { try BaseWriters(of: $0, in: store) }
    let node =
      try isStream && selected == .all ? first.flatMap { try NodeStart(of: $0, in: store, follows: follow) } : nil
    func newSources(_ range: BlockRange) throws -> [BlockSource] {
      let found = try self.sources(base?.next().map { ($0, nil) } ?? [], range, store)
      try node?.narrow(found)
      return found
    }
    // Read all heads in one transaction, so that references between the logs are complete.
    var sources = try store.read {
      _ = try node?.beginsAnew(after: nil)
      return try writers
        ? newSources(selected)
        : self.sources(log.map { (try $0.orMember(at: location) { try $0.find(in: store) }, $0.text) }, selected, store)
    }
    if writers {
      let words = ["hc-log replicate --store", SafeText.word(try location.resolve().path), "--connect KEY@HOST:PORT"]
      let command = (words + sources.map(\.text)).joined(separator: " ")
      for source in sources { source.fetchCommand = command }
    }
    guard let watcher else {
      try node?.start.map(writer.write)
      for source in sources {
        try writer.open(source.record)
        try source.copy(to: writer)
      }
      return try writer.end()
    }
    // The stream has no end, so a reader learns from these records when it has caught up.
    for source in sources { try writer.open(source.record) }
    try node?.start.map(writer.write)
    for source in sources { try source.copy(to: writer) }
    try writer.flush()
    while Signals.termination == nil {
      let (start, joined): (SignedStart?, [BlockSource]) = try store.read {
        guard let first, try node?.beginsAnew(after: sources) == true else { return (nil, try newSources(.all)) }
        (base, sources) = (try BaseWriters(of: first, in: store), [])
        return (node?.start, try newSources(.all))
      }
      for source in joined { try writer.open(source.record) }
      try start.map(writer.write)
      sources += joined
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

  private func logOfBase(in store: Corestore) throws -> Hypercore {
    if let named = log.first { return try named.orMember(at: location) { try $0.find(in: store) } }
    guard let key = try RegistryNode.baseKey(in: store) else {
      throw ToolError(
        .negative, "--writers needs the name or key of a log here, because the store holds no registry",
        hint: "to print the writers of another base, give its base key or one of its logs")
    }
    return try store.get(key: key, isReadOnly: true)
  }

  /// - Parameter logs: each with the text by which the user named it.
  private func sources(_ logs: [(Hypercore, String?)], _ range: BlockRange, _ store: Corestore) throws -> [BlockSource]
  {
    guard !logs.isEmpty else { return [] }
    let names = isStream ? try LogNames(store) : nil
    let nodes = try isStream && logs.contains { try $0.0.baseKey() != nil } ? StoredNodeNames.all(in: store) : [:]
    return try logs.map { log, given in
      let text = given ?? KeyIdentifier.encode(log.key)
      log.warnOfConflict(as: text)
      return try BlockSource(
        log, as: text, in: store, range: range, name: names?[log.key], nodeName: nodes[log.key], follows: follow)
    }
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
