import ArgumentParser
import Glibc
import NodeToolKit
import RegistryNode
import ToolKit

/// What the command line of `start` or `options` makes of the saved options. These two commands also save options that open a node.
struct OptionChange {
  let run: RunOptions
  /// The options to save.
  let new: OptionList
  private let store: SavedOptions
  private let old: OptionList?
  private let hasDatabase: Bool

  /// - Parameter location: with an absolute path.
  init(_ given: OptionList, of saved: OptionList?, at location: StoreLocation) throws {
    if let option = given.options.first(where: { !$0.canBeSaved && $0.setting.value.kind != .option }) {
      throw ValidationError(
        "the option \(option.name) cannot be saved; pass it to \(here: "registry-admin run") instead")
    }
    store = SavedOptions(directory: try location.resolve().path)
    hasDatabase = try location.hasDatabase()
    old = try saved?.applying(to: location)
    var given = given.absolute
    let kept = (old ?? OptionList()).dropping(given.droppedNames)
    if !kept.updated(with: given).filter(\.canBeSaved).isEmpty {
      // A later shell may lack the user's settings, except those in the usual configuration file.
      let hasOwnFile = System.environment("HYPERTOOLS_CONFIG") != nil
      let settings = try kept.updated(with: given).missingSettings(of: nil) { setting in
        try hasOwnFile ? Settings().value(setting) : System.environment(setting.variable)
      }
      given = given.updated(with: settings)
    }
    run = try RunOptions(given, over: old, stage: nil, at: location)
    // A node that waits for its cluster has yet to create the database.
    let waits = !hasDatabase && run.options.has("--cluster")
    new = kept.updated(with: given).filter { $0.canBeSaved && (waits || $0.effect != .setsUp) }
  }

  var changedNames: [String] { new.names(differingFrom: old ?? OptionList()) }

  func requireReadableFiles() throws(ToolError) {
    for option in run.options.options where option.effect == .opens && option.setting.value.kind == .file {
      if let path = option.value, option.name != "--cluster-secret", access(path, R_OK) != 0 {
        throw .system("cannot open \(path), the file given to \(option.name)", errno)
      }
    }
  }

  /// A `start` without any option is more likely in the wrong folder than meant.
  func requireAny() throws(ToolError) {
    guard old?.isEmpty != true, run.options.filter(\.canBeSaved).isEmpty else { return }
    throw ToolError(
      .usage, "the node needs options to start, but none were given, and none are saved in \(store.directory)",
      hints: (hasDatabase
        ? ["give at least an address, such as --listen 9001"]
        : [
          "there is no database; " + ToolError.hint(forEarlierStore: "."),
          "for a new, empty store, give at least an address, such as --listen 9001",
        ]) + store.hintsForCopy)
  }

  /// Refuses a running node that has other options. That node may come from `run`, or be older than an edit of the file.
  func requireSame(as process: Int32) throws(ToolError) {
    guard old != nil || !new.isEmpty else { return }
    let wanted = run.options
    // A start without options only asks that the node runs.
    let running = RunRecord(directory: store.directory)
      .options(ofProcess: process, stage: nil, includesUnsaved: !run.given.isEmpty)
    // A process also gets these from its environment, which a later shell may lack.
    let ofEnvironment = (OptionList.userSettings.map { "--" + $0.rawValue } + ["--sync"]).filter {
      !wanted.has($0) && !wanted.droppedNames.contains($0)
    }
    let counts = { (option: OptionList.Option) in
      option.canBeSaved && option.setting.isTaken(by: nil) && !ofEnvironment.contains(option.name)
    }
    let names = wanted.filter(counts).names(differingFrom: running.filter(counts))
    guard !names.isEmpty else { return }
    let isStaged = NodeStage.allCases.contains { $0.holder(directory: store.directory) != nil }
    throw ToolError(
      .refused,
      "the node is already running "
        + (isStaged ? "as separate stages" : "with different options: \(names.joined(separator: ", "))"),
      hint: "first run `registry-admin stop --store \(SafeText.word(store.directory))`")
  }

  /// Saves the options before `start` runs, since the node outlives an interruption. If `start` fails, the options are as before.
  ///
  /// A store that takes no file, as on a full disk, does not keep the node from starting. The node then warns.
  func saving<Result>(for start: () throws -> Result) throws -> Result {
    let isSaved = (try? store.change { Self.changing($0, from: old, to: new) ?? OptionList() }) != nil
    if !isSaved, !changedNames.isEmpty {
      Messages.warning("the options could not be saved, and apply only to this run")
    }
    do {
      let result = try start()
      if isSaved, old != nil { report() }
      return result
    } catch let failure {
      do { if isSaved { try store.change { Self.changing($0, from: new, to: old) } } } catch {
        Messages.warning("cannot restore the previous options, so the options of this failed start remain saved")
      }
      throw failure
    }
  }

  /// Makes one command's change to the present options, which another command may have changed meanwhile.
  private static func changing(_ present: OptionList?, from: OptionList?, to: OptionList?) -> OptionList? {
    guard let present, present != from else { return to }
    let (from, to) = (from ?? OptionList(), to ?? OptionList())
    let names = to.names(differingFrom: from)
    return present.filter { !names.contains($0.name) }.updated(with: to.filter { names.contains($0.name) })
  }

  func report() {
    guard let old else { return }
    for name in changedNames {
      let (before, after) = (old[name].text, new[name].text)
      Messages.note(
        before.isEmpty ? "added \(after)" : after.isEmpty ? "dropped \(before)" : "changed \(before) to \(after)")
    }
  }
}

extension SavedOptions {
  /// The command that starts the node of the store, for a hint.
  var startCommand: String {
    access(path, F_OK) == 0 ? "\(here: "registry-admin start")" : "\(here: "registry-admin start --listen ADDRESS")"
  }
}
