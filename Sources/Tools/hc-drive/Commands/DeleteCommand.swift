import ArgumentParser
import JSON
import Models
import Registry
import ToolKit
import TransportToolKit

struct DeleteCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete",
    abstract: "Move a version or a whole model to the trash, on all nodes.")

  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Say what would be deleted, and delete nothing.")
  var dryRun = false

  @OptionGroup var trash: TrashChoice
  @OptionGroup var confirmation: Confirmation

  @Argument(
    help: """
      The model to delete, with its entry and all versions. NAME@TAG or \
      NAME@ID deletes only that version and its tags.
      """)
  var model: String

  func run() throws {
    let access = try registry.open(to: .write)
    let signed = try dryRun ? access.read(naming: ModelName.plain(model)) : access.readToChange()
    let (name, revision) = try signed.split(ModelName.plain(model))
    guard try signed.has(name) else { throw try signed.noVersions(name) }
    let chosen = try revision.map { try signed.id(of: name, $0) }
    if let chosen { try refuseBranch(of: chosen, name, signed) }
    let ids = try Set(chosen.map { [$0] } ?? signed.notes.standings(of: name).map(\.id))
    let (count, byteCount) = (ids.count, try signed.byteCount(onlyOf: ids, name))
    let tags = try signed.notes.refs(of: name).filter { $0.id == chosen }.map(\.name)
    let subject =
      chosen.map { "\(name)@\($0.short)" + (tags.isEmpty ? "" : " (\(tags.joined(separator: ", ")))") }
      ?? "\(name) with \(counted(count, "version"))"
    var isInTrash = dryRun && !trash.erases
    if !dryRun {
      try trash.requireSpace(at: access)
      try confirmation.ask("\(trash.verb) \(subject) from all nodes")
      let before = Set(try signed.notes.trash(of: name))
      // Whoever erases a model also means the versions of it that are in the trash.
      let earlier =
        try chosen == nil && trash.erases
        ? signed.deletions(of: name, nil).filter { $0.owner == .model(name) && $0.isSurely(of: name) } : []
      try delete(name, chosen, access)
      // Even --no-trash goes by way of the trash, so a deletion that fails here, and takes effect later, can be undone.
      let after = try access.read()
      let items = try after.notes.trash(of: name).filter { item in
        try !before.contains(item) && chosen.map { try after.has("\($0)", in: item) } ?? true
      }
      if trash.erases { try access.empty(items + earlier.map(\.item)) }
      isInTrash = !items.isEmpty && !trash.erases
      if chosen == nil, try after.entries.get(name) != nil {
        throw ToolError(
          .temporary, "the model \(name) still exists, because somebody changed it during the deletion",
          hint: "run the command again")
      }
    }
    let output = Output.standard()
    if options.json {
      try output.line([
        "name": .string(name), "id": chosen.map { .string("\($0)") } ?? .null, "versions": .integer(Int64(count)),
        "size": .integer(Int64(byteCount)), "dryRun": .bool(dryRun),
      ])
    } else {
      let space = TrashChoice.effect(byteCount: byteCount, isInTrash: isInTrash)
      try output.line(SafeText.line("\(dryRun ? "would delete" : "deleted") \(subject): \(space)"))
    }
    try output.flush()
    if isInTrash, !dryRun { TrashChoice.noteTrash(of: name, version: chosen?.short) }
  }

  private func refuseBranch(of id: VersionID, _ name: String, _ signed: SignedRegistry) throws {
    // A hold moves with its branch.
    let isMirror = try signed.notes.isMirror(name)
    guard
      let branch = try signed.notes.refs(of: name).first(where: {
        $0.id == id && !$0.isTag && (!isMirror || !Mirror.isHold($0.name))
      })
    else { return }
    throw ToolError(
      .refused, "cannot delete \(name)@\(id.short), because the branch \(branch.name) points to that version",
      hint:
        "move the branch first: \(here: "hc-drive tag \(SafeText.word(name)) VERSION \(SafeText.word(branch.name))")")
  }

  private func delete(_ name: String, _ id: VersionID?, _ access: RegistryAccess) throws {
    guard let id else { return try access.deleteModel(name) }
    try access.retrying { signed -> Void? in
      try refuseBranch(of: id, name, signed)
      return try access.carryOut(.deleteVersion(name: name, id), "the deletion") ? () : nil
    }
  }
}
