import ArgumentParser
import ByteCoding
import Corestore
import Glibc
import Hypercore
import HypercoreArchive
import JSON
import StoreToolKit
import ToolKit

struct ImportCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import", abstract: "Add the logs of an archive to the store, in one transaction.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Check the archive and show what would change.")
  var dryRun = false

  @Option(
    name: .customLong("name"),
    help: ArgumentHelp("The log's name in this store, if the archive has one log.", valueName: "name"))
  var name: LogReference?

  @Argument(help: "The archive file to read (default, or -: standard input).", completion: .file())
  var file = "-"

  func validate() throws {
    if let name, name.key != nil { throw ValidationError("--name must be a name, not a key") }
  }

  func run() throws {
    var input = try ArchiveInput(file)
    let (path, _) = try location.resolve()
    var progress = Progress("imported")
    // A dry run without a store only checks the archive, and need not make a store.
    if dryRun, access(path + "/store.db", F_OK) != 0 {
      return try report(try checked(input, &progress))
    }
    let store = try location.open(create: true)
    if input.isPipe { input = try input.spooled(in: path) }
    let outcomes = try ArchiveImport.run(
      input.reader(), into: store, isDryRun: dryRun, onBlocks: { count, _ in progress.advance(by: UInt64(count)) },
      finish: { try call($0, in: store) })
    try report(
      outcomes.map { outcome in
        var line = Line(
          head: outcome.head, before: outcome.lengthBefore, length: outcome.length, blocks: outcome.blocks)
        if !dryRun { line.isComplete = try store.get(key: outcome.head.key).has(0..<outcome.length) }
        return line
      })
  }

  private func checked(_ input: ArchiveInput, _ progress: inout Progress) throws -> [Line] {
    let reader = try input.reader()
    var lines: [Line] = []
    while let item = try reader.next() {
      switch item {
      case .log(let head): lines.append(Line(head: head, before: nil, length: head.tree.length, blocks: 0))
      case .blocks(let section, _):
        lines[lines.count - 1].blocks += UInt64(section.blocks.count)
        progress.advance(by: UInt64(section.blocks.count))
      }
    }
    return lines
  }

  /// Gives the imported log the name from the command line.
  private func call(_ outcomes: [ArchiveImport.Outcome], in store: Corestore) throws {
    guard let name else { return }
    guard outcomes.count == 1, let outcome = outcomes.first else {
      throw ToolError(
        .usage, "--name requires an archive with exactly one log, but this archive has \(outcomes.count)",
        hint: "import the archive without --name, and refer to the logs by their keys")
    }
    let (folder, last) = name.name(in: store)
    if let known = try name.existing(in: store) {
      guard known.key == outcome.head.key else {
        throw ToolError(
          .refused, "cannot import the log as \(name.text), because another log in the store already has that name",
          hint: "choose another name")
      }
      return
    }
    try folder.setAlias(last, for: store.get(key: outcome.head.key))
  }

  private struct Line {
    var head: ArchivedHead
    var before: UInt64?
    var length: UInt64
    var blocks: UInt64
    /// Whether the store has all blocks of the log; nil when nothing was imported.
    var isComplete: Bool?
  }

  private func report(_ lines: [Line]) throws {
    let output = Output.standard()
    var table = Table(("KEY", .left), ("LENGTH", .right), ("NEW", .right), ("", .left))
    for line in lines {
      guard options.json else {
        let news = line.before == nil ? "new" : line.blocks == 0 ? "nothing new" : "length was \(line.before ?? 0)"
        let gaps = line.isComplete == false ? ", and blocks are missing" : ""
        table.add(cells: [
          .key(options.text(line.head.key)), "\(line.length)", "\(line.blocks)",
          .init(news + gaps, tone: gaps.isEmpty ? nil : .warning),
        ])
        continue
      }
      var object = JSONObject()
      if let name = line.head.name { object["name"] = .string(name) }
      object["key"] = .string(options.text(line.head.key))
      object["length"] = .integer(Int64(line.length))
      object["fork"] = .integer(Int64(line.head.tree.fork))
      object["lengthBefore"] = line.before.map { .integer(Int64($0)) } ?? .null
      object["blocks"] = .integer(Int64(line.blocks))
      if let isComplete = line.isComplete { object["complete"] = .bool(isComplete) }
      try output.line(.object(object))
    }
    try table.write(to: output)
    try output.flush()
  }
}
