import ArgumentParser
import Glibc
import NodeToolKit
import RegistryNode
import ToolKit

/// The options with which `start` runs a node: those in the store's file, as the command line changes them.
struct SavedOptions {
  /// All for this start, including those that are not saved.
  let all: OptionList
  private let directory: String
  private let old: OptionList?
  private let new: OptionList

  private let hasDatabase: Bool

  private static let file = "/node.options"
  private static let fileOfOriginal = "/node.options.original"
  /// These have done their work once the store has a database. An invitation is a secret, too.
  private static let ofFirstStart: Set = ["--join", "--join-file", "--base", "--schema", "--private", "--system"]
  /// `start` decides these itself.
  private static let reserved: Set = [
    "--check", "--ready-fd", "--calls-only", "-s", "--store", "--storage", "--json", "-h", "--help", "--version", "-q",
    "--quiet", "--errors",
  ]

  init(directory: String, given: OptionList, dropped: [String], hasDatabase: Bool) throws {
    if let name = given.names.first(where: Self.reserved.contains) {
      throw ValidationError("start does not take \(name); `registry-admin run` does")
    }
    let dropped = dropped.map { "--" + $0.drop { $0 == "-" } }
    if let name = given.names.first(where: dropped.contains) {
      throw ValidationError("only one of \(name) and --without \(name.dropFirst(2)) can be given")
    }
    (self.directory, self.hasDatabase) = (directory, hasDatabase)
    old = try OptionList(file: directory + Self.file)?.filter { !hasDatabase || !Self.ofFirstStart.contains($0.name) }
    if let name = old?.names.first(where: Self.reserved.contains) {
      throw ToolError(.usage, "\(directory + Self.file): \(name) cannot be saved")
    }
    for name in dropped where old?.names.contains(name) != true { Messages.warning("\(name) is not a saved option") }
    var all = (old ?? OptionList()).filter { !dropped.contains($0.name) }.updated(with: given.absolute)
    // The shell of the next start may lack these variables.
    let (hasHTTP, hasOwnFile) = (all.names.contains("--http"), System.environment("HYPERTOOLS_CONFIG") != nil)
    for setting in [Settings.Name.dht] + (hasHTTP ? [.httpRead, .httpURL] : []) {
      guard case let name = "--" + setting.rawValue, !(all.names + dropped).contains(name), !all.options.isEmpty,
        let value = try hasOwnFile ? Settings().value(setting) : System.environment(setting.variable)
      else { continue }
      all.append(name, value)
    }
    // A node that waits for its cluster has yet to create the database.
    let waits = !hasDatabase && all.names.contains("--cluster")
    (self.all, new) = (all, all.filter { waits || !Self.ofFirstStart.contains($0.name) })
  }

  var changedNames: [String] { new.names(differingFrom: old ?? OptionList()) }

  /// Finds what would otherwise show only after a database is created.
  func requireUsable() throws(ToolError) {
    for option in all.options where ["--rights", "--http-tokens", "--upstream-token"].contains(option.name) {
      if let path = option.value, access(path, R_OK) != 0 {
        throw .system("cannot open \(path) of \(option.name)", errno)
      }
    }
    guard old == nil, all.options.isEmpty else { return }
    let original = directory + Self.fileOfOriginal
    throw ToolError(
      .usage, "no options are given, and none are saved in \(directory)",
      hints: (hasDatabase
        ? ["give at least an address, such as --listen 9001"]
        : [
          "there is no database; " + ToolError.hint(forEarlierStore: "."),
          "for a new, empty one, give at least an address, such as --listen 9001",
        ]) + (access(original, F_OK) == 0 ? ["this store is a copy; \(original) has the options of its original"] : []))
  }

  /// The running node may come from `run`, or be older than an edit of the file, so only its command line tells.
  func requireSame(as process: Int32) throws(ToolError) {
    guard old != nil || !new.options.isEmpty else { return }
    let words = ProcessArguments.of(process).drop { !$0.hasPrefix("-") }
    let running = ((try? OptionList(words: Array(words))) ?? OptionList())
      .filter { !Self.reserved.contains($0.name) && ($0.name != "--sync" || new.names.contains("--sync")) }
    let names = new.names(differingFrom: running).filter { !Self.ofFirstStart.contains($0) }
    guard !names.isEmpty else { return }
    let isStaged = NodeStage.allCases.contains { $0.holder(directory: directory) != nil }
    throw ToolError(
      .refused,
      "the node is running " + (isStaged ? "in stages" : "with other options: \(names.joined(separator: ", "))"),
      hint: "first run `registry-admin stop --store \(SafeText.word(directory))`")
  }

  /// Runs a step that has printed its own error if it fails, and adds which options the user has not typed.
  func explainingErrors<Result>(_ body: () throws -> Result) throws -> Result {
    do { return try body() } catch let code as ExitCode {
      if let kept = old?.filter(new.options.contains), !kept.options.isEmpty {
        Messages.hint("the saved options are \(kept.text); --without NAME drops one")
      }
      throw code
    }
  }

  /// Saves the options before `start` runs, since the node outlives an interruption. If it fails, they are as before.
  func saving<Result>(for start: () throws -> Result) throws -> Result {
    let names = changedNames
    guard old == nil || !names.isEmpty else { return try start() }
    try write(new)
    let result: Result
    do { result = try start() } catch {
      if let old { try write(old) } else { unlink(directory + Self.file) }
      throw error
    }
    guard let old else { return result }
    for name in names {
      let (before, after) = (old[name].text, new[name].text)
      Messages.note(
        before.isEmpty ? "added \(after)" : after.isEmpty ? "dropped \(before)" : "changed \(before) to \(after)")
    }
    return result
  }

  private func write(_ options: OptionList) throws(ToolError) {
    try options.write(to: directory + Self.file, comment: "The options of `registry-admin start`, one on each line.")
  }

  /// The command that starts the node of a store, for a hint.
  static func startCommand(for directory: String) -> String {
    access(directory + file, F_OK) == 0
      ? "`registry-admin start`" : "`registry-admin start --listen ADDRESS`"
  }

  /// Keeps an adopted copy from starting with the addresses, backup folder and audit log of its original.
  static func setAside(in directory: String) throws(ToolError) {
    guard rename(directory + file, directory + fileOfOriginal) != 0, errno != ENOENT else { return }
    throw .system("cannot rename \(directory + file)", errno)
  }
}
