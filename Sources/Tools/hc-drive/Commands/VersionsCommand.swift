import ArgumentParser
import JSON
import Models
import Registry
import RegistryNode
import ToolKit
import TransportToolKit

struct VersionsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "versions", abstract: "List the versions of a model, the newest first.")

  @OptionGroup var registry: RegistryOptions
  @OptionGroup var options: OutputOptions

  @Argument(help: "The model. Add @ and a branch, tag or id to list only that version.")
  var model: String

  private struct Row {
    let id: VersionID
    let version: ModelVersion
    let standing: VersionTable.Standing
    let size: (fileCount: Int, byteCount: UInt64)
  }

  func run() throws {
    let access = try registry.open(to: .read)
    let signed = try access.read(naming: ModelName.plain(model))
    let (name, revision) = try signed.split(ModelName.plain(model))
    let chosen = try revision.map { try signed.id(of: name, $0) }
    let rows = try signed.notes.standings(of: name).filter { chosen ?? $0.id == $0.id }.map { id, standing in
      var version = try signed.version(name, id)
      let size = (version.files.count, version.byteCount)
      if chosen == nil { version.files = [] }
      return Row(id: id, version: version, standing: standing, size: size)
    }
    signed.warnIfBehind()
    guard !rows.isEmpty else { throw try signed.noVersions(name) }
    let (refs, holders) = (Dictionary(grouping: try signed.notes.refs(of: name), by: \.id), try access.holders())
    let output = Output.standard()
    var table = Table(layout: [
      .init("ID"), .init("TAGS", isCut: true), .init("TIME"), .init("AUTHOR", isCut: true, dropRank: 1),
      .init("SIZE", .right, dropRank: 2), .init("COPIES", .right), .init("MESSAGE", isCut: true, dropRank: 3),
    ])
    for row in rows.sorted(by: { ($0.version.time, $0.id) > ($1.version.time, $1.id) }) {
      let (names, copies) = (refs[row.id] ?? [], holders.count(row.standing))
      guard !options.json else {
        try output.line(json(row, names, copies: copies, withFiles: chosen != nil))
        continue
      }
      let labels = names.sorted { $0.isTag && !$1.isTag }.map { $0.isTag ? $0.name : "[\($0.name)]" }
      let withoutLabel = row.standing.isFinished ? "-" : Table.Cell("(unfinished)", tone: .warning)
      table.add(cells: [
        .init(row.id.short), labels.isEmpty ? withoutLabel : .init(labels.joined(separator: ",")),
        .time(timeText(milliseconds: row.version.time).dropLast(5) + "Z"), .init(row.version.author),
        .init(sizeText(row.size.byteCount)), .init("\(copies)", tone: copies == 0 ? .problem : nil),
        .init(String(row.version.message.prefix { !$0.isNewline })),
      ])
    }
    try table.write(to: output)
    try output.flush()
    try signed.warnIfApart(name)
  }

  private func json(_ row: Row, _ refs: [VersionTable.Ref], copies: Int, withFiles: Bool) -> JSON {
    let version = row.version
    var object = JSONObject([
      ("id", .string("\(row.id)")), ("parent", version.parent.map { .string("\($0)") } ?? .null),
      ("tags", .array(refs.filter(\.isTag).map { .string($0.name) })),
      ("branches", .array(refs.filter { !$0.isTag }.map { .string($0.name) })),
      ("finished", .bool(row.standing.isFinished)),
      ("time", .string(timeText(milliseconds: version.time))), ("author", .string(version.author)),
      ("message", .string(version.message)), ("files", .integer(Int64(row.size.fileCount))),
      ("size", .integer(Int64(row.size.byteCount))), ("copies", .integer(Int64(copies))),
      ("holders", .array(row.standing.holders.map { .string(options.text($0)) })),
      ("drive", .string(options.text(version.drive))), ("driveVersion", .integer(Int64(version.list.length))),
    ])
    guard withFiles else { return .object(object) }
    object["contents"] = .array(
      version.files.map { file in
        [
          "path": .string(file.path), "size": .integer(Int64(file.byteCount)), "sha256": .string("\(file.hash)"),
          "executable": .bool(file.kind == .executable), "link": .bool(file.kind == .link),
        ]
      })
    return .object(object)
  }
}

enum ModelName {
  /// Other verbs need `model:` before the name, so people type it here, too.
  static func plain(_ text: String) -> String { text.hasPrefix("model:") ? String(text.dropFirst(6)) : text }
}
