import Corestore
import Glibc
package import ToolKit

/// The file `node.options` of a store, which every launcher and every stage of its node reads (ADR 61).
///
/// The options are no table in `store.db`, so that an operator can edit them, and so that they survive the loss of that file.
package struct SavedOptions: Sendable {
  package let directory: String

  private static let comment = "The options of this store's node, one on each line."

  package init(directory: String) { self.directory = directory }

  package var path: String { directory + "/node.options" }
  private var file: OptionFile { OptionFile(path: path) }
  /// Where a copy of a store keeps the options of its original.
  private var original: OptionFile { OptionFile(path: path + ".original") }

  /// Nil if no options were ever saved.
  package func read() throws(ToolError) -> OptionList? { try upgrade().saved }

  private func upgrade() throws(ToolError) -> OptionsUpgrade {
    let list = try file.read()?.filter { $0.term != .oneRun }
    if let option = list?.options.first(where: { !$0.canBeSaved }) {
      throw ToolError(
        .usage,
        "the file \(path) contains the option \(option.name), which cannot be saved; remove that option from the file")
    }
    // In a file of this release, a missing unit is a mistake of whoever has edited the file.
    return OptionsUpgrade(of: file.begins(with: Self.comment) ? list : list?.withUnits, in: directory)
  }

  /// Replaces the options by what `change` makes of them, while other processes wait. Nil stands for no file.
  ///
  /// - Parameter warn: gets what the upgrade from an earlier release has left out.
  package func change(warn: (String) -> Void = Messages.warning, _ change: (OptionList?) throws -> OptionList?) throws {
    try OptionFile.whileLocked(in: directory) {
      let upgrade = try upgrade()
      let new = try change(upgrade.saved)
      let isSame = new == upgrade.saved && new?.options.map(\.term) == upgrade.saved?.options.map(\.term)
      guard !isSame || upgrade.isNeeded else { return }
      if let new { try file.write(new, comment: Self.comment) } else { file.remove() }
      upgrade.finish(warn: warn)
    }
  }

  /// Whether this process is root's, while another user can edit the options, and needs to own the store's files.
  package var areOfAnotherUser: Bool {
    var status = stat()
    return geteuid() == 0
      && [directory, path].contains { (name: String) in stat(name, &status) == 0 && status.st_uid != 0 }
  }

  package func refuseAsRoot() throws(ToolError) {
    guard areOfAnotherUser else { return }
    throw ToolError(
      .refused, "refusing to start a node as root on a store that belongs to another user",
      hint: "run this command as the owner of \(directory), or start the node through its system service")
  }

  // MARK: Copies

  /// The saved options, and those of the last run. Nil if the node has never had any.
  package var forBackup: OptionList? {
    // A damaged file of options must not prevent a backup of the data.
    let all = ((try? read()) ?? OptionList()).updated(with: RunRecord(directory: directory).lastRun ?? OptionList())
    return all.forBackup
  }

  /// Keeps an adopted copy from starting with the addresses, the peers and the folders of its original.
  package func setAside() throws(ToolError) {
    // A damaged file is only renamed.
    let saved = try? read()
    let unsaved =
      RunRecord(directory: directory).lastRun?.filter { $0.term == .oneRun && $0.canBeSaved } ?? OptionList()
    guard rename(path, original.path) == 0 || errno == ENOENT else { throw .system("cannot rename \(path)", errno) }
    OptionsUpgrade.removeEarlierFiles(in: directory)
    RunRecord(directory: directory).forget()
    let all = OptionList((saved?.options ?? []) + unsaved.options)
    if !all.isEmpty { try noteCopy(of: all) }
  }

  /// Notes the options of a copy's original. The copy saves only the option that keeps it closed.
  ///
  /// - Parameter options: nil if a backup has none.
  package func noteCopy(of options: OptionList?) throws(ToolError) {
    FirstRun.copied.note(in: directory)
    guard let options else { return }
    try original.write(options, comment: "The options of the node of which this store is a copy.")
    let closing = options.filter { $0.effect == .protects && $0.setting.valueThatOpens != nil }
    if !closing.isEmpty { try file.write(closing.withTerm(.lasting), comment: Self.comment) }
  }

  package var hintsForCopy: [String] {
    original.exists ? ["this store is a copy; the options of the original store are in \(original.path)"] : []
  }

  /// A sentence about the protections and permissions of its original that a copy lacks; nil if there are none.
  func lacks(ofCopyWith present: OptionList) -> String? {
    guard let old = try? original.read(isStrict: false) else {
      let lacking = ["--rights", "--write-log", "--backup"].filter { !present.has($0) }
      let text =
        "the restored backup did not include the node's options: if the old node ran with "
        + "\(lacking.joined(separator: " or ")), give those options again"
      return lacking.isEmpty ? nil : text
    }
    let lacking = old.filter { [.protects, .opens].contains($0.effect) && !present.has($0.name) }.names
    let text =
      "this store is a copy, and runs without these options of its original: \(lacking.joined(separator: ", ")); "
      + "\(original.path) has their values"
    return lacking.isEmpty ? nil : text
  }
}

extension OptionList {
  /// The options that a backup keeps; nil if there are none. Commands and invitations may hold secrets.
  package var forBackup: OptionList? {
    let kept = filter { $0.canBeSaved && !$0.isCommand && $0.effect != .setsUp }
    return kept.isEmpty ? nil : kept
  }
}
