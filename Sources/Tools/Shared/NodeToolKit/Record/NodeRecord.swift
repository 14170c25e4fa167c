import Corestore
import Glibc
package import NodeServer
package import RegistryNode
package import ToolKit

/// What a store knows about the options of its node (ADR 61).
///
/// The record has three parts. Each part is an ``OptionList`` in a file of its own, so that a person can edit the first part, and
/// so that no stage overwrites the options of another stage.
///
/// | part | file | written by |
/// |---|---|---|
/// | the *saved options*, for later runs | `node.options` | `registry-admin start` and `registry-admin options` |
/// | the options of the *last run* | `node.last-run`, and `node.last-run.STAGE` | each process, when it begins to serve |
/// | the *protections* that the node has had | `node.protections` | the same processes; only a person removes a protection |
package struct NodeRecord: Sendable {
  package let directory: String

  /// The only option of the last run in a store whose backup had no options.
  static let restoredMark = "--restored"
  /// The only option of the last run in a store that `start` has set up, and whose node has not served yet.
  static let createdMark = "--created"
  /// The options that say where the store is, or which stage a process runs. A later run supplies its own.
  private static let ofProcess: Set = [
    "--store", "--ready-fd", "--calls-only", "--live", "--base", "--namespace", "--check",
  ]

  package init(directory: String) { self.directory = directory }

  // MARK: Saved options

  package var savedPath: String { directory + "/node.options" }
  /// Where an adopted copy keeps the saved options of its original.
  package var originalPath: String { savedPath + ".original" }

  /// Nil if no options were ever saved.
  package func saved() throws(ToolError) -> OptionList? { try OptionList(file: savedPath) }

  /// - Parameter options: nil removes the file.
  package func save(_ options: OptionList?) throws(ToolError) {
    guard let options else {
      unlink(savedPath)
      return
    }
    try options.write(
      to: savedPath,
      comment: "The options of `registry-admin start` and `registry-admin run --saved`, one on each line.")
  }

  // MARK: The last run

  private func path(of stage: NodeStage?) -> String {
    stage?.lastRunPath(in: directory) ?? directory + "/node.last-run"
  }

  /// The options with which a stage last ran; nil if the stage has not run since the node last ran as one process.
  package func lastRun(of stage: NodeStage) throws(ToolError) -> OptionList? { try OptionList(file: path(of: stage)) }

  /// The options with which the node last ran. For a node in stages, each option comes from the stage that is responsible for it.
  package func lastRun() throws(ToolError) -> OptionList? {
    var all = try OptionList(file: path(of: nil))
    for stage in NodeStage.allCases {
      guard let own = try lastRun(of: stage) else { continue }
      let others = (all ?? OptionList()).filter { !stage.isResponsible(for: $0.name) }
      all = others.updated(with: own.filter { stage.isResponsible(for: $0.name) })
    }
    return all?.filter { ![Self.restoredMark, Self.createdMark].contains($0.name) }
  }

  /// The mark that stands for the last run in a store whose node has not served yet.
  var mark: String? {
    // A file that cannot be read has no mark.
    let names = (try? OptionList(file: path(of: nil)))?.names ?? []
    return [Self.restoredMark, Self.createdMark].first { names == [$0] }
  }

  /// The options of a running process; nil if the process is no tool of ours, or cannot be seen from here.
  func options(ofProcess process: Int32, stage: NodeStage?) -> OptionList? {
    let header = Array("# \(Self.comment(process))\n".utf8)
    // A file that cannot be read leaves the command line as the source.
    if readStateFile(path(of: stage), limit: header.count) == header, let own = try? OptionList(file: path(of: stage)) {
      return own
    }
    // The process is still starting, has found the disk full, or is of an earlier release.
    let words = ProcessArguments.of(process)
    let tool = (stage?.command ?? "rpc-serve").prefix { $0 != " " }
    guard words.first?.split(separator: "/").last == tool else { return nil }
    return try? OptionList(commandLine: words).filter { !Self.ofProcess.contains($0.name) }
  }

  private static func comment(_ process: Int32) -> String { "The options of the process \(process)." }

  /// Records the options of this process, which has begun to serve. A failure is only reported, since a node must also start on a
  /// full disk.
  ///
  /// - Parameter stage: nil for a node in one process.
  package func recordRun(of stage: NodeStage?, _ reporter: Reporter) {
    var options: OptionList?
    do {
      let own = try OptionList(commandLine: ProcessArguments.rest).filter { !Self.ofProcess.contains($0.name) }
        .absolute.addingSettings(of: stage) { try Settings().value($0) }
      options = own
      // The protections come first: a store of an earlier release has them only in the file of its last run.
      try changeProtections { Protection.expected(after: own, of: stage, before: $0) }
      try own.write(to: path(of: stage), comment: Self.comment(getpid()))
    } catch {
      // Other options than these must not pass for those of the last run.
      if (try? OptionList(file: path(of: stage))) != options { unlink(path(of: stage)) }
      let cause = (error as? ToolError)?.message ?? "\(error)"
      reporter.notice("the options of this run are not recorded: \(cause)", event: "last-run")
    }
    if stage == nil { forgetStages() } else if mark != nil { unlink(path(of: nil)) }
  }

  private func forgetStages() { for stage in NodeStage.allCases { unlink(path(of: stage)) } }

  // MARK: Protections

  private var protectionsPath: String { directory + "/node.protections" }

  /// The protections that the node has had, and that nobody has dropped on purpose.
  package func protections() throws(ToolError) -> OptionList {
    if let noted = try OptionList(file: protectionsPath) { return noted }
    return Protection.expected(after: try lastRun() ?? OptionList(), of: nil, before: OptionList())
  }

  /// Drops protections on purpose. A protection counts again once the node has run with it.
  package func forget(_ names: [String]) throws(ToolError) {
    guard try protections().names.contains(where: names.contains) else { return }
    try changeProtections { $0.filter { !names.contains($0.name) } }
  }

  private func changeProtections(_ change: (OptionList) -> OptionList) throws(ToolError) {
    // The stages of a node start at the same time. Where folders cannot be locked, the stages take their chance.
    let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    defer { close(folder) }
    _ = (0..<1_000).first { _ in flock(folder, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK || usleep(2_000) != 0 }
    let old = try protections()
    let new = change(old)
    let isCurrent = new == old && (new.options.isEmpty || access(protectionsPath, F_OK) == 0)
    guard !isCurrent else { return }
    try new.write(to: protectionsPath, comment: "The protections that the node has had.")
  }

  // MARK: New stores and copies

  package var isCreation: Bool { mark == Self.createdMark }

  /// Notes that the database is new, for the first start that succeeds.
  package func recordCreation() { record(OptionList(name: Self.createdMark)) }

  /// The options for a backup to keep, without commands, which may hold secrets. Nil if the node has never had any.
  package func optionsForBackup() -> OptionList? {
    // A damaged file of options must not prevent a backup of the data.
    let parts = [try? protections(), try? saved(), try? lastRun()].compactMap(\.self)
    let all = parts.reduce(OptionList()) { $0.updated(with: $1) }.filter { option in
      let hasPassword = option.name.hasPrefix("--upstream") && option.value?.contains("@") == true
      return !option.isCommand && !option.actsOnStore && !hasPassword && !option.isDefault
    }
    return all.options.isEmpty ? nil : all
  }

  /// Lets a restored store expect the protections of the node that made the backup. The store gets none of that node's options.
  ///
  /// - Parameter options: those in the backup; nil if it has none.
  package func recordRestore(of options: OptionList?) {
    guard let options else { return record(OptionList(name: Self.restoredMark)) }
    record(Protection.forCopy(Protection.expected(after: options, of: nil, before: OptionList())))
  }

  /// Keeps an adopted copy from starting with the addresses, the backup folder and the audit log of its original.
  package func setAside() throws(ToolError) {
    guard rename(savedPath, originalPath) == 0 || errno == ENOENT else {
      throw .system("cannot rename \(savedPath)", errno)
    }
    try changeProtections(Protection.forCopy)
    if mark == nil, let last = try lastRun() { record(last) }
    forgetStages()
  }

  private func record(_ options: OptionList) {
    // Without this file, the next start only lacks a remark.
    try? options.write(to: path(of: nil), comment: "The options of the last run.")
  }
}
