import ArgumentParser
import Corestore
import Glibc
import JSON
import NodeToolKit
import RegistryNode
import StoreToolKit
import ToolKit

struct OptionsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "options", abstract: "Show or change the saved options of a node, without starting it.",
    discussion: "`registry-admin start` and `registry-admin run --saved` use the saved options.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Option(
    name: .customLong("without"), parsing: .unconditionalSingleValue,
    help: ArgumentHelp("Drop this saved option, such as backup; repeatable.", valueName: "option"),
    transform: SavedOptions.name)
  var dropped: [String] = []

  @Option(
    name: .customLong("forget"), parsing: .unconditionalSingleValue,
    help: ArgumentHelp(
      "Turn off the warning that this option, such as backup, is no longer in use; repeatable.", valueName: "option"
    ),
    transform: SavedOptions.name)
  var forgotten: [String] = []

  @Argument(
    parsing: .allUnrecognized,
    help: ArgumentHelp(
      "The options to save: any that `registry-admin run` takes. Each replaces a saved option of the same name.",
      valueName: "run options"))
  var words: [String] = []

  func run() throws {
    let record = NodeRecord(directory: Folder.absolute(try location.resolve().path))
    guard access(record.directory + "/store.db", F_OK) == 0 || access(record.savedPath, F_OK) == 0 else {
      throw ToolError.missingStore(record.directory, hint: "\(here: "registry-admin init") creates a new, empty store")
    }
    let expected = try record.protections()
    if let name = forgotten.first(where: { Protection(rawValue: $0) == nil }) {
      let names = Protection.allCases.map { $0.rawValue.dropFirst(2) }.joined(separator: ", ")
      throw ToolError(
        .usage, "--forget turns off the warning about a missing option, but there is no such warning for \(name)",
        hint: "--forget accepts one of \(names)")
    }
    let given = try OptionList(words: words + (location.sync.map { ["--sync", $0.rawValue] } ?? []))
    if !given.options.isEmpty || !dropped.isEmpty { try save(given, in: record) }
    try record.forget(forgotten)
    for name in forgotten {
      Messages.note(
        expected.has(name)
          ? "the node will no longer warn when it runs without \(expected[name].text)"
          : "nothing to forget: the node does not warn about running without \(name)")
    }
    try show(record)
  }

  private func save(_ given: OptionList, in record: NodeRecord) throws {
    if let option = given.options.first(where: \.actsOnStore) {
      throw ToolError(
        .usage, "\(option.name) is an option for setting up the store, and cannot be saved",
        hint: "pass that option to \(here: "registry-admin init")"
      )
    }
    let saved = try SavedOptions(record, given: given, dropped: dropped, hasDatabase: location.hasDatabase())
    try saved.requireReadableFiles()
    _ = try saved.explainingErrors { try RunCommand.checked(["--store", record.directory] + saved.all.words) }
    try saved.save()
    if !saved.changedNames.isEmpty, NodeLock.holder(directory: record.directory) != nil {
      Messages.note("the running node keeps its options until it is restarted")
    }
  }

  private func show(_ record: NodeRecord) throws {
    let parts = [
      (field: "saved", label: "saved", list: try record.saved()),
      (field: "lastRun", label: "last run", list: try record.lastRun()?.filter { !$0.isDefault }),
      (field: "protections", label: "protection", list: try record.protections()),
    ]
    let output = Output.standard()
    guard !options.json else {
      let fields = parts.map { part in
        (part.field, part.list.map { JSON.array($0.words.map { .string($0) }) } ?? JSON.null)
      }
      return try output.line(.object(JSONObject(fields)))
    }
    var table = Table()
    for part in parts {
      let lines = part.list?.options.map(\.description) ?? []
      for line in lines.isEmpty ? ["none"] : lines { table.add(part.label, line) }
    }
    try table.write(to: output)
  }
}
