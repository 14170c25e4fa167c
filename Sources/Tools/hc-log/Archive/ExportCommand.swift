import ArgumentParser
import ByteCoding
import Corestore
import Hypercore
import HypercoreArchive
import JSON
import StoreToolKit
import ToolKit

struct ExportCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "export", abstract: "Write logs into an archive, see hc-archive(5).")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Option(
    name: [.customShort("o"), .customLong("output")],
    help: ArgumentHelp("The archive file to write (default, or -: standard output).", valueName: "file"),
    completion: .file())
  var output = "-"

  @Option(name: .customLong("level"), help: ArgumentHelp("The zstd compression level, 1 to 19.", valueName: "n"))
  var level = ArchiveWriter.defaultLevel

  @Argument(help: "The logs: names or keys (default: all logs of the store).")
  var log: [LogReference] = []

  func validate() throws {
    if !FrameCompressor.levels.contains(level) { throw ValidationError("--level takes a number from 1 to 19") }
    if options.json, output == "-" { throw ValidationError("--json needs --output FILE") }
  }

  func run() throws {
    if output == "-", Terminal.outputIsTerminal {
      throw ToolError(
        .usage, "refusing to write a binary archive to the terminal", hint: "name a file with --output, or use a pipe")
    }
    let store = try location.open(isReadOnly: true)
    let names = try LogNames(store)
    var keys: Set<Fixed32> = []
    let logs = try
      (log.isEmpty ? store.cores() : log.map { try $0.orMember(at: location) { try $0.findRecord(in: store) } })
      .filter { keys.insert($0.key).inserted }
    guard output != "-" else {
      let output = Output.standard()
      _ = try write(logs, of: store, names, to: output)
      return try output.flush()
    }
    let file = try AtomicFile(output)
    let records = try write(logs, of: store, names, to: file.output)
    try file.commit()
    guard options.json else { return }
    let standard = Output.standard()
    for record in records { try standard.line(record) }
    try standard.flush()
  }

  private func write(_ logs: [CoreRecord], of store: Corestore, _ names: LogNames, to output: Output) throws -> [JSON] {
    // Read all heads in one transaction, so that references between the logs are complete.
    let exports = try store.read {
      try logs.map { log in
        try naming(log, store, names) { name in
          let opened = try store.get(key: log.key, isReadOnly: true)
          opened.warnOfConflict(as: name)
          return try LogExport(opened, in: store, name: names[log.key])
        }
      }
    }
    var progress = Progress("exported", total: exports.reduce(0) { $0 + $1.head.tree.length })
    let writer = try ArchiveWriter(level: level) { try output.write($0) }
    let records = try zip(logs, exports).map { log, export in
      try naming(log, store, names) { name in
        var blocks = 0
        try export.write(to: writer) { count, _ in
          blocks += count
          progress.advance(by: UInt64(count))
        }
        let unproven = try export.unprovenBlockCount()
        if unproven > 0 {
          Messages.warning(
            "the archive leaves out \(counted(unproven, "stored block")) of the log \(name) "
              + "that this store cannot verify against the log's latest signature")
          Messages.hint("\(here: "registry-admin backup") copies the whole store, including those blocks")
        }
        let missing = export.head.tree.length - min(export.head.tree.length, UInt64(blocks + unproven))
        if missing > 0 {
          Messages.warning(
            "the archive lacks \(missing) of the \(counted(export.head.tree.length, "block")) of \(name), "
              + "because \(missing == 1 ? "that block is" : "those blocks are") not stored here")
        }
        return JSON.object(record(export.head, blocks))
      }
    }
    try writer.finish()
    return records
  }

  /// Runs `body` with the name of a log. If the log turns out to be damaged, audits it to name the damaged block.
  private func naming<R>(
    _ log: CoreRecord, _ store: Corestore, _ names: LogNames, _ body: (String) throws -> R
  ) throws -> R {
    let name = names[log.key] ?? options.text(log.key)
    do { return try body(name) } catch let error as any ToolErrorConvertible
      where error.toolError.status == .integrity
    {
      throw try store.audit(log).lazy.compactMap { try? $0.problem(in: name, Remedy(location)) }.first ?? error
    }
  }

  private func record(_ head: ArchivedHead, _ blocks: Int) -> JSONObject {
    var object = JSONObject()
    if let name = head.name { object["name"] = .string(name) }
    object["key"] = .string(options.text(head.key))
    object["length"] = .integer(Int64(head.tree.length))
    object["fork"] = .integer(Int64(head.tree.fork))
    object["byteLength"] = .integer(Int64(head.tree.byteLength))
    object["blocks"] = .integer(Int64(blocks))
    return object
  }
}
