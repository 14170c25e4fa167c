import ArgumentParser
import Glibc
import NodeToolKit
import RegistryNode
import ToolKit

/// The saved options of a store, as the command line of `start` or `options` changes them.
struct SavedOptions {
  /// All options for this start, including those that are not saved.
  let all: OptionList
  private let record: NodeRecord
  private let old: OptionList?
  private let new: OptionList
  private let dropped: [String]
  private let hasDatabase: Bool

  private var directory: String { record.directory }

  /// The command that uses the saved options decides these itself.
  private static let reserved: Set = [
    "--check", "--ready-fd", "--calls-only", "--store", "--json", "-h", "--help", "--version", "-q", "--quiet",
    "--errors",
    "--saved", "--stage", "--without", "--dry-run",
  ]

  /// The name of an option as `--without` takes it, with or without its dashes.
  @Sendable static func name(_ text: String) -> String { "--" + text.drop { $0 == "-" } }

  /// The saved options that still have work to do; nil if none were ever saved.
  static func read(_ record: NodeRecord, hasDatabase: Bool) throws(ToolError) -> OptionList? {
    let saved = try record.saved()?.filter { !hasDatabase || !$0.actsOnStore }
    if let name = saved?.names.first(where: reserved.contains) {
      throw ToolError(
        .usage,
        "the file \(record.savedPath) contains the option \(name), which "
          + "cannot be saved; remove that option from the file")
    }
    return saved
  }

  init(_ record: NodeRecord, given: OptionList, dropped: [String], hasDatabase: Bool) throws {
    if let name = given.names.first(where: Self.reserved.contains) {
      throw ValidationError("the option \(name) cannot be saved; pass it to \(here: "registry-admin run") instead")
    }
    if let name = given.names.first(where: dropped.contains) {
      throw ValidationError("only one of \(name) and --without \(name.dropFirst(2)) can be given")
    }
    self.record = record
    self.dropped = dropped
    self.hasDatabase = hasDatabase
    let old = try Self.read(record, hasDatabase: hasDatabase)
    self.old = old
    for name in dropped where old?.has(name) != true {
      Messages.warning("--without has no effect on \(name), which is not among the saved options")
    }
    var all = (old ?? OptionList()).filter { !dropped.contains($0.name) }.updated(with: given.absolute)
    if !all.options.isEmpty {
      let hasOwnFile = System.environment("HYPERTOOLS_CONFIG") != nil
      all = try all.addingSettings(of: nil) { setting in
        if dropped.contains("--" + setting.rawValue) { return nil }
        return try hasOwnFile ? Settings().value(setting) : System.environment(setting.variable)
      }
    }
    // A node that waits for its cluster has yet to create the database.
    let waits = !hasDatabase && all.has("--cluster")
    self.all = all
    new = all.filter { waits || !$0.actsOnStore }
  }

  var changedNames: [String] { new.names(differingFrom: old ?? OptionList()) }

  func requireReadableFiles() throws(ToolError) {
    for option in all.options where ["--rights", "--http-tokens", "--upstream-token"].contains(option.name) {
      if let path = option.value, access(path, R_OK) != 0 {
        throw .system("cannot open \(path), the file given to \(option.name)", errno)
      }
    }
  }

  /// A `start` without any option is more likely in the wrong folder than meant.
  func requireAny() throws(ToolError) {
    guard old == nil, all.options.isEmpty else { return }
    throw ToolError(
      .usage, "the node needs options to start, but none were given, and none are saved in \(directory)",
      hints: (hasDatabase
        ? ["give at least an address, such as --listen 9001"]
        : [
          "there is no database; " + ToolError.hint(forEarlierStore: "."),
          "for a new, empty store, give at least an address, such as --listen 9001",
        ]) + Self.hintsForCopy(record))
  }

  static func hintsForCopy(_ record: NodeRecord) -> [String] {
    let isCopy = access(record.originalPath, F_OK) == 0
    return isCopy ? ["this store is a copy; the options of the original store are in \(record.originalPath)"] : []
  }

  /// The node would make files that the store's owner cannot use, and run that user's commands as root.
  static func refuseAsRoot(in directory: String) throws(ToolError) {
    var status = stat()
    guard geteuid() == 0, stat(directory, &status) == 0, status.st_uid != 0 else { return }
    throw ToolError(
      .refused, "refusing to start a node as root on a store that belongs to another user",
      hint: "run this command as the owner of \(directory), or start the node through its system service")
  }

  /// Refuses a running node that has other options. That node may come from `run`, or be older than an edit of the file.
  func requireSame(as process: Int32) throws(ToolError) {
    guard old != nil || !new.options.isEmpty else { return }
    // A command line that is not a list of options counts as one without options.
    let running = ((try? OptionList(commandLine: ProcessArguments.of(process))) ?? OptionList()).withUnits
      .filter { !Self.reserved.contains($0.name) && ($0.name != "--sync" || new.has("--sync")) }
    let isOfServer = { (option: OptionList.Option) in
      !option.actsOnStore && !["--no-create", "--needs-init"].contains(option.name)
    }
    let names = new.filter(isOfServer).names(differingFrom: running.filter(isOfServer))
    guard !names.isEmpty else { return }
    let isStaged = NodeStage.allCases.contains { $0.holder(directory: directory) != nil }
    throw ToolError(
      .refused,
      "the node is already running "
        + (isStaged ? "as separate stages" : "with different options: \(names.joined(separator: ", "))"),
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

  /// Saves the options, and drops the protections that the command line has removed on purpose.
  func save() throws(ToolError) {
    if !changedNames.isEmpty { try record.save(new) }
    try finishSaving()
  }

  /// Saves the options before `start` runs, since the node outlives an interruption. If `start` fails, the options are as before.
  ///
  /// A store that takes no file, as on a full disk, does not keep the node from starting.
  func saving<Result>(for start: () throws -> Result) throws -> Result {
    var isSaved = true
    do { if isChanged { try record.save(new) } } catch {
      isSaved = false
      Messages.warning("the options could not be saved, and apply only to this run: \(error.message)")
    }
    let result: Result
    do { result = try start() } catch let failure {
      do { if isChanged, isSaved { try record.save(old) } } catch {
        Messages.warning(
          "cannot restore the previous options, so the options of this failed start remain saved: \(error.message)")
      }
      throw failure
    }
    do { if isSaved { try finishSaving() } } catch { Messages.warning(error.message) }
    return result
  }

  private var isChanged: Bool { old == nil || !changedNames.isEmpty }

  private func finishSaving() throws(ToolError) {
    for name in old == nil ? [] : changedNames {
      let before = old?[name].text ?? ""
      let after = new[name].text
      Messages.note(
        before.isEmpty ? "added \(after)" : after.isEmpty ? "dropped \(before)" : "changed \(before) to \(after)")
    }
    let opensReading = changedNames.contains("--http-read") && new["--http-read"].options.last?.value == "anyone"
    try record.forget(dropped + (opensReading ? ["--http-read"] : []))
  }

  /// The command that starts the node of a store, for a hint.
  static func startCommand(for directory: String) -> String {
    access(NodeRecord(directory: directory).savedPath, F_OK) == 0
      ? "\(here: "registry-admin start")" : "\(here: "registry-admin start --listen ADDRESS")"
  }
}
