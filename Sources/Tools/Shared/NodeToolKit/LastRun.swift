import Glibc
import ToolKit

/// The addresses and protections with which a node last served, so that a restart can tell which ones it lacks.
package struct LastRun {
  private let path: String

  private static let addresses: Set = ["--listen", "--http", "--advertise"]
  private static let consequences = [
    "--allow-write": "that permission to write has ended", "--admin": "that permission has ended",
    "--rights": "those permissions have ended", "--http-tokens": "those tokens are not asked for",
    "--http-read": "HTTP may not ask readers for a token", "--write-log": "the audit log has ended",
    "--backup": "this node makes no backups", "--backup-secrets": "backups lack the node's secret keys",
    "--drives": "this node keeps no replicas of models",
  ]
  private static let ofWriters = ["--allow-write", "--admin", "--rights", "--open-write"]
  /// Stands for the unknown options of the node whose backup was restored.
  private static let restored = "--restored"
  /// Stands for a node that `start` has set up, but that has not served yet.
  private static let created = "--created"

  package init(directory: String) { path = directory + "/node.last-run" }

  package func record(_ options: OptionList) { write(Self.watched(options), to: path) }

  /// For a node in stages, none of which has all options. They count when the stage for peers calls ``confirm()``.
  package func propose(_ options: OptionList) { write(Self.watched(options), to: path + ".next") }

  package func confirm() { rename(path + ".next", path) }

  package func recordRestore() { record(mark: Self.restored) }

  package func recordCreation() { record(mark: Self.created) }

  package var isCreation: Bool { (try? OptionList(file: path))?.names == [Self.created] }

  private func record(mark: String) {
    var list = OptionList()
    list.append(mark, nil)
    write(list, to: path)
  }

  /// A sentence for each option of the last run that `options` lacks.
  ///
  /// - Parameter known: names whose change the user has been told of.
  package func losses(in options: OptionList, except known: [String] = []) -> [String] {
    guard let last = try? OptionList(file: path), last.names != [Self.created] else { return [] }
    let (present, namesWriters) = (Self.watched(options), Self.ofWriters.contains(where: options.names.contains))
    if last.names == [Self.restored] {
      let lacking =
        (namesWriters ? [] : ["--rights"]) + ["--write-log", "--backup"].filter { !present.names.contains($0) }
      let text = "a backup keeps no options: if the old node had \(lacking.joined(separator: " or ")), give that again"
      return lacking.isEmpty ? [] : [text]
    }
    return last.names.filter { !known.contains($0) }.compactMap { name in
      guard var consequence = Self.consequences[name] else {
        let lost = last[name].filter { !present.options.contains($0) }
        return lost.options.isEmpty ? nil : "the last run had \(lost.text): others may not find this node"
      }
      guard !present.names.contains(name), !name.hasPrefix("--http") || present.names.contains("--http") else {
        return nil
      }
      if Self.ofWriters.contains(name), !namesWriters {
        consequence = "unless the database has grants, every user of this machine may now write"
      }
      return "the last run had \(last[name].text): \(consequence)"
    }
  }

  /// A setting protects as its option does.
  private static func watched(_ options: OptionList) -> OptionList {
    var all = options.absolute
    if all.names.contains("--http"), !all.names.contains("--http-read") {
      all.append("--http-read", (try? Settings())?.value(.httpRead))
    }
    return all.filter { option in
      if option.name == "--http-read" { return option.value == "token" }
      return addresses.contains(option.name) ? option.value != "none" : consequences[option.name] != nil
    }
  }

  /// Errors are ignored, since a node must also start on a full disk.
  private func write(_ options: OptionList, to path: String) {
    guard (try? OptionList(file: path)) != options else { return }
    try? options.write(to: path, comment: "The addresses and protections of the node's last run.")
  }
}
