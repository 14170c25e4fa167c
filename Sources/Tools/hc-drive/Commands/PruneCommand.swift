import ArgumentParser
import Corestore
import JSON
import Models
import Registry
import ToolKit

struct PruneCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "prune", abstract: "Delete old versions that no branch or tag names, and give their space back.")

  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions

  @Option(name: .customLong("keep-last"), help: ArgumentHelp("Keep the newest n versions.", valueName: "n"))
  var keptCount: UInt32?

  @Option(
    name: .customLong("older-than"), help: ArgumentHelp("Keep those that are younger, such as 30d.", valueName: "time"))
  var age: DurationArgument?

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Say what would be deleted, and delete nothing.")
  var dryRun = false

  @OptionGroup var confirmation: Confirmation

  @Argument(help: "The model.")
  var model: String

  func validate() throws {
    if keptCount == nil, age == nil { throw ValidationError("--keep-last or --older-than must say what stays") }
  }

  func run() throws {
    let (access, name) = (try registry.open(), ModelName.plain(model))
    let signed = try dryRun ? access.readFresh() : access.readToChange()
    guard try signed.notes.has(name) else { throw try signed.noVersions(name) }
    let (history, named) = (try signed.history(of: name), Set(try signed.notes.refs(of: name).map(\.id)))
    let end = age.map { Int64(SystemClock.milliseconds()) - $0.milliseconds } ?? .max
    var ids = history.dropFirst(Int(keptCount ?? 0)).filter { !named.contains($0.id) && $0.time < end }.map(\.id)
    signed.warnIfBehind()
    if !dryRun, !ids.isEmpty {
      try confirmation.ask("delete \(ids.count) of \(counted(history.count, "version")) of \(name) from all nodes")
      ids = try access.prune(name, ids.reversed()).reversed()
    }
    let (output, size) = (Output.standard(), try signed.byteCount(onlyOf: Set(ids), name))
    if options.json {
      try output.line([
        "name": .string(name), "ids": .array(ids.map { .string("\($0)") }),
        "kept": .integer(Int64(history.count - ids.count)),
        "size": .integer(Int64(size)), "dryRun": .bool(dryRun),
      ])
      return try output.flush()
    }
    let verb = dryRun ? "would delete" : "deleted"
    for id in ids { try output.line(SafeText.line("\(verb) \(name)@\(id.short)")) }
    try output.flush()
    Messages.note("\(verb) \(ids.count) of \(counted(history.count, "version")): up to \(sizeText(size)) on each node")
  }
}
