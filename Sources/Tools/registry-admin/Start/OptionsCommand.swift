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
    discussion: "The node uses the saved options however it is started.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @OptionGroup var removal: OptionRemoval

  @Argument(
    parsing: .allUnrecognized,
    help: ArgumentHelp(
      "The options to save: any that `registry-admin run` takes. Each replaces a saved option of the same name.",
      valueName: "run options"))
  var words: [String] = []

  func run() throws {
    let store = SavedOptions(directory: Folder.absolute(try location.resolve().path))
    guard access(store.directory + "/store.db", F_OK) == 0 || access(store.path, F_OK) == 0 else {
      throw ToolError.missingStore(store.directory, hint: "\(here: "registry-admin init") creates a new, empty store")
    }
    let given = try OptionList(words: words, at: location, without: removal.names)
    if !given.isEmpty { try save(given, in: store) }
    try show(store)
  }

  private func save(_ given: OptionList, in store: SavedOptions) throws {
    if let option = given.options.first(where: { $0.effect == .setsUp }) {
      throw ToolError(
        .usage, "\(option.name) is an option for setting up the store, and cannot be saved",
        hint: "pass that option to \(here: "registry-admin init")"
      )
    }
    var made: OptionChange?
    try store.change { saved in
      given.warnOfNeedlessWithout(given: saved)
      let change = try OptionChange(given, of: saved, at: StoreLocation.parse(["--store", store.directory]))
      try change.requireReadableFiles()
      _ = try Launch(change.run, at: location, options, starts: false)
      made = change
      return saved == nil && change.new.isEmpty ? nil : change.new
    }
    made?.report()
    if made?.changedNames.isEmpty == false, NodeLock.holder(directory: store.directory) != nil {
      Messages.note("the running node keeps its options until it is restarted")
    }
  }

  private func show(_ store: SavedOptions) throws {
    let parts = [
      (field: "saved", label: "saved", list: try store.read()?.applying(to: location)),
      (field: "lastRun", label: "last run", list: RunRecord(directory: store.directory).lastRun),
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
