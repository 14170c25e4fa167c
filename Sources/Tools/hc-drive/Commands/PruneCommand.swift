import ArgumentParser
import Corestore
import JSON
import Models
import Registry
import ToolKit
import TransportToolKit

struct PruneCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "prune", abstract: "Move the old versions of a model to the trash, unless they have a branch or tag.")

  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions

  @Option(name: .customLong("keep-last"), help: ArgumentHelp("Keep the newest n versions.", valueName: "n"))
  var keptCount: UInt32?

  @Option(
    name: .customLong("older-than"),
    help: ArgumentHelp(
      "Keep versions that were created, or still had a branch or tag, less than this long ago, such as 30d.",
      valueName: "time"),
    transform: DurationArgument.ageOrZero)
  var age: DurationArgument?

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Say what would be deleted, and delete nothing.")
  var dryRun = false

  @OptionGroup var trash: TrashChoice
  @OptionGroup var confirmation: Confirmation

  @Argument(help: "The model.")
  var model: String

  func validate() throws {
    if keptCount == nil, age == nil {
      throw ValidationError("pass --keep-last or --older-than to choose which versions to keep")
    }
  }

  func run() throws {
    let (access, name) = (try registry.open(to: .write), ModelName.plain(model))
    let signed = try dryRun ? access.readFresh() : access.readToChange()
    guard try signed.notes.has(name) else { throw try signed.noVersions(name) }
    let (history, named) = (try signed.history(of: name), Set(try signed.notes.refs(of: name).map(\.id)))
    let end = age.map { Int64(SystemClock.milliseconds()) - $0.milliseconds } ?? .max
    let old = Set(
      VersionOutline.versions(in: try signed.notes.outlines(of: name), beyondNewest: UInt64(keptCount ?? 0)))
    var ids = history.filter { old.contains($0.id) && !named.contains($0.id) && $0.time < end }.map(\.id)
    if let age, age.milliseconds > 0, !ids.isEmpty {
      ids = try unnamed(ids, for: UInt64(age.milliseconds), access, signed)
    }
    signed.warnIfBehind()
    var isInTrash = !trash.erases
    if !dryRun, !ids.isEmpty {
      try trash.requireSpace(at: access)
      try confirmation.ask(
        "\(trash.verb) \(ids.count) of \(counted(history.count, "version")) of \(name) from all nodes")
      ids = try access.prune(name, ids.reversed(), usesTrash: !trash.erases).reversed()
      // A node may keep no trash.
      if isInTrash, let id = ids.first { isInTrash = try !access.read().deletions(of: name, "\(id)").isEmpty }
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
    Messages.note(
      "\(verb) \(ids.count) of \(counted(history.count, "version")): \(TrashChoice.effect(byteCount: size, isInTrash: isInTrash))"
    )
    if !dryRun, !ids.isEmpty, isInTrash { TrashChoice.noteTrash(of: name, version: "ID") }
  }

  private func unnamed(
    _ ids: [VersionID], for time: UInt64, _ access: RegistryAccess, _ signed: SignedRegistry
  ) throws -> [VersionID] {
    guard let ages = try access.ages(of: ids, at: signed.length) else {
      let text =
        "no version is deleted: --older-than must ask a running node "
        + "when each version was last on a branch, and no node is running"
      guard dryRun else { throw ToolError(.temporary, text) }
      Messages.warning(text)
      return []
    }
    let old = zip(ids, ages).filter { $1 >= time }.map(\.0)
    if old.count < ids.count {
      Messages.note(
        "--older-than keeps \(counted(ids.count - old.count, "version")) that may have had a branch or tag too "
          + "recently; this node cannot tell what had a branch or tag before it joined or was upgraded")
    }
    return old
  }
}
