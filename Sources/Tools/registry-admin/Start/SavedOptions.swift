import ArgumentParser
import Glibc
import NodeToolKit
import ToolKit

/// The options with which `start` runs a node: those in the store's file, as the command line changes them.
struct SavedOptions {
  /// All for this start, including those that are not saved.
  let all: OptionList
  private let directory: String
  private let old: OptionList?
  private let new: OptionList

  private static let file = "/node.options"
  private static let fileOfOriginal = "/node.options.original"
  /// These have done their work once the store has a database. An invitation is a secret, too.
  private static let ofFirstStart: Set = ["--join", "--join-file", "--base", "--schema", "--private", "--system"]
  private static let ofSupervisors = ["--check", "--ready-fd", "--calls-only"]

  init(directory: String, given: OptionList, dropped: [String], hasDatabase: Bool) throws {
    if let name = given.names.first(where: Self.ofSupervisors.contains) {
      throw ValidationError("start does not take \(name); `registry-admin run` does")
    }
    let dropped = dropped.map { "--" + $0.drop { $0 == "-" } }
    if let name = given.names.first(where: dropped.contains) {
      throw ValidationError("only one of \(name) and --without \(name.dropFirst(2)) can be given")
    }
    self.directory = directory
    old = try OptionList(file: directory + Self.file)?.filter { !hasDatabase || !Self.ofFirstStart.contains($0.name) }
    for name in dropped where old?.names.contains(name) != true { Messages.warning("\(name) is not a saved option") }
    var all = try (old ?? OptionList()).filter { !dropped.contains($0.name) }.updated(with: given.absolute)
    // The shell of the next start may lack these variables.
    let hasHTTP = all.names.contains("--http")
    for setting in [Settings.Name.dht] + (hasHTTP ? [.httpRead, .httpURL] : []) {
      guard case let name = "--" + setting.rawValue, !(all.names + dropped).contains(name), !all.options.isEmpty,
        let value = System.environment(setting.variable)
      else { continue }
      all.append(name, value)
    }
    // A node that waits for its cluster has yet to create the database.
    let waits = !hasDatabase && all.names.contains("--cluster")
    (self.all, new) = (all, all.filter { waits || !Self.ofFirstStart.contains($0.name) })
  }

  var changedNames: [String] {
    (old ?? new.filter { _ in false }).updated(with: new).names.filter { old?[$0].options ?? [] != new[$0].options }
  }

  func requireAny() throws(ToolError) {
    guard old == nil, all.options.isEmpty else { return }
    let original = directory + Self.fileOfOriginal
    throw ToolError(
      .usage, "no options are given, and none are saved in \(directory)",
      hints: [
        "name the store of a node with --store, or give at least an address, such as --listen 9001"
      ] + (access(original, F_OK) == 0 ? ["this store is a copy; \(original) has the options of its original"] : []))
  }

  func requireUnchanged() throws(ToolError) {
    guard case let names = changedNames, !names.isEmpty else { return }
    throw ToolError(
      .refused,
      "the node is running, "
        + (old == nil ? "and has no saved options" : "so \(names.joined(separator: ", ")) cannot change"),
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

  /// Writes the file, and says what has changed.
  func save() throws(ToolError) {
    let (path, names) = (directory + Self.file, changedNames)
    guard old == nil || !names.isEmpty else { return }
    do { try new.write(to: path, comment: "The options of `registry-admin start`, one on each line.") } catch {
      throw ToolError(error.status, error.message, hint: "the node is running, but its options are not saved")
    }
    guard let old else { return }
    for name in names {
      let (before, after) = (old[name].text, new[name].text)
      Messages.note(
        before.isEmpty ? "added \(after)" : after.isEmpty ? "dropped \(before)" : "changed \(before) to \(after)")
    }
  }

  /// Keeps an adopted copy from starting with the addresses, backup folder and audit log of its original.
  static func setAside(in directory: String) throws(ToolError) {
    guard rename(directory + file, directory + fileOfOriginal) != 0, errno != ENOENT else { return }
    throw .system("cannot rename \(directory + file)", errno)
  }
}
