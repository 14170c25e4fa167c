import ArgumentParser
import ByteCoding
import JSON
import Models
import Registry
import ToolKit

struct DeleteCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete", abstract: "Delete a version, or a whole model, and give its space back on all nodes.")

  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Say what would be deleted, and delete nothing.")
  var dryRun = false

  @OptionGroup var confirmation: Confirmation

  @Argument(help: "The model, with its entry and all versions; with @ and a tag or id, only that version and its tags.")
  var model: String

  func run() throws {
    let access = try registry.open()
    let signed = try access.read(naming: ModelName.plain(model))
    let (name, revision) = try signed.split(ModelName.plain(model))
    guard try signed.has(name) else { throw try signed.noVersions(name) }
    let chosen = try revision.map { try signed.id(of: name, $0) }
    if let chosen { try refuseBranch(of: chosen, name, signed) }
    let (count, byteCount) = try measure(name, chosen, signed)
    let tags = try signed.notes.refs(of: name).filter { $0.id == chosen }.map(\.name)
    let subject =
      chosen.map { "\(name)@\($0.short)" + (tags.isEmpty ? "" : " (\(tags.joined(separator: ", ")))") }
      ?? "\(name) with \(counted(count, "version"))"
    if !dryRun {
      try confirmation.ask("delete \(subject) from all nodes")
      try delete(name, chosen, access)
    }
    let output = Output.standard()
    if options.json {
      try output.line([
        "name": .string(name), "id": chosen.map { .string("\($0)") } ?? .null, "versions": .integer(Int64(count)),
        "size": .integer(Int64(byteCount)), "dryRun": .bool(dryRun),
      ])
    } else {
      let space = "up to \(sizeText(byteCount)) on each node"
      try output.line(SafeText.line("\(dryRun ? "would delete" : "deleted") \(subject): \(space)"))
    }
    try output.flush()
  }

  private func refuseBranch(of id: VersionID, _ name: String, _ signed: SignedRegistry) throws {
    guard let branch = try signed.notes.refs(of: name).first(where: { $0.id == id && !$0.isTag }) else { return }
    throw ToolError(
      .refused, "the branch \(branch.name) names \(name)@\(id.short)",
      hint: "move it first: `hc-drive tag \(SafeText.word(name)) VERSION \(SafeText.word(branch.name))`")
  }

  /// The versions that go, and the size of their files that no other version of the model has.
  private func measure(_ name: String, _ chosen: VersionID?, _ signed: SignedRegistry) throws -> (Int, UInt64) {
    var (going, staying, count) = ([Fixed32: UInt64](), Set<Fixed32>(), 0)
    for (id, _) in try signed.notes.standings(of: name) {
      // One that cannot be read can still be deleted.
      let files = (try? signed.version(name, id))?.files ?? []
      guard chosen ?? id == id else {
        staying.formUnion(files.map(\.hash))
        continue
      }
      for file in files { going[file.hash] = file.byteCount }
      count += 1
    }
    return (count, going.reduce(0) { staying.contains($1.key) ? $0 : min($0 + $1.value, 1 << 62) })
  }

  private func delete(_ name: String, _ id: VersionID?, _ access: RegistryAccess) throws {
    guard let id else {
      try access.deleteModel(name)
      guard try access.read().has(name) else { return }
      throw ToolError(.temporary, "\(name) is still there: another change may have made it again", hint: "run it again")
    }
    try access.retrying { signed -> Void? in
      try refuseBranch(of: id, name, signed)
      return try access.carryOut(.deleteVersion(name: name, id), "the deletion") ? () : nil
    }
  }
}
