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

  /// As the only option of the last run, this says that the store's backup had no options. Among the protections, it says that
  /// the permissions are those of another node, which made the backup.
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
  package func saved() throws(ToolError) -> OptionList? {
    let options = try OptionList(file: savedPath)
    let header = Array("# \(Self.savedComment)\n".utf8)
    // In a file of this release, a missing unit is a mistake of whoever has edited the file.
    return readStateFile(savedPath, limit: header.count) == header ? options : options?.withUnits
  }

  private static let savedComment =
    "The options of `registry-admin start` and `registry-admin run --saved`, one on each line, with units."

  /// - Parameter options: nil removes the file.
  package func save(_ options: OptionList?) throws(ToolError) {
    guard let options else {
      unlink(savedPath)
      return
    }
    try options.write(to: savedPath, comment: Self.savedComment)
  }

  // MARK: The last run

  private func path(of stage: NodeStage?) -> String {
    stage?.lastRunPath(in: directory) ?? directory + "/node.last-run"
  }

  /// The options with which a stage last ran; nil if the stage has not run since the node last ran as one process.
  package func lastRun(of stage: NodeStage) throws(ToolError) -> OptionList? {
    try OptionList(file: path(of: stage))?.withUnits
  }

  /// The options with which the node last ran. For a node in stages, each option comes from the stage that is responsible for it.
  package func lastRun() throws(ToolError) -> OptionList? {
    var all = try OptionList(file: path(of: nil))?.withUnits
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

  /// Whether a file of the last run was written by this process.
  private func isRecorded(_ process: Int32, stage: NodeStage?) -> Bool {
    let header = Array("# \(Self.comment(process))\n".utf8)
    return readStateFile(path(of: stage), limit: header.count) == header
  }

  /// Whether a stage is running and has begun to serve.
  private var hasServingStage: Bool {
    NodeStage.allCases.contains { stage in
      stage.holder(directory: directory).map { isRecorded($0, stage: stage) } == true
    }
  }

  /// The options with which to bring a stage back; nil if they are not recorded.
  ///
  /// Once all stages have ended, the next stages may be meant to run differently. So an option that opens the node is then left out.
  package func optionsForRestart(of stage: NodeStage) throws(ToolError) -> OptionList? {
    let isSameRun = hasServingStage
    return try lastRun(of: stage)?.filter { isSameRun || !$0.opensNode }
  }

  /// The options of a running process; nil if the process is no tool of ours, or cannot be seen from here.
  func options(ofProcess process: Int32, stage: NodeStage?) -> OptionList? {
    // A file that cannot be read leaves the command line as the source.
    if isRecorded(process, stage: stage), let own = try? OptionList(file: path(of: stage)) { return own }
    // The process is still starting, or has found the disk full.
    let words = ProcessArguments.of(process)
    let tool = (stage?.command ?? "rpc-serve").prefix { $0 != " " }
    guard words.first?.split(separator: "/").last == tool else { return nil }
    return try? OptionList(commandLine: words).filter { !Self.ofProcess.contains($0.name) }
  }

  private static func comment(_ process: Int32) -> String { "The options of the process \(process)." }

  /// Records the options of this process, which has begun to serve. A failure is only reported, since a node must also start on a
  /// full disk.
  ///
  /// - Parameters:
  ///   - stage: nil for a node in one process.
  ///   - isChosenPublic: whether the database lets HTTP clients read without a token. If not, a run without `--http-read token`
  ///     loses nothing, so that option is no longer expected.
  package func recordRun(of stage: NodeStage?, isChosenPublic: Bool, _ reporter: Reporter) {
    func attempt(_ step: () throws -> Void) -> Bool {
      do { try step() } catch {
        let cause = (error as? ToolError)?.message ?? "\(error)"
        reporter.notice("cannot record the options of this run in the store: \(cause)", event: "last-run")
        return false
      }
      return true
    }
    var own = OptionList()
    let isKnown = attempt {
      own = try OptionList(commandLine: ProcessArguments.rest).filter { !Self.ofProcess.contains($0.name) }
        .absolute.addingSettings(of: stage) { try Settings().value($0) }
    }
    let reading = Protection.tokenForReading.rawValue
    let needless = isChosenPublic || own.has(reading) || stage?.isResponsible(for: reading) == false ? nil : reading
    let expected = { Protection.expected(after: own, of: stage, before: $0).filter { $0.name != needless } }
    whileLocked {
      // The protections come first: a store of an earlier release has them only in the file of its last run.
      if isKnown { _ = attempt { try changeProtections(expected) } }
      if stage != nil, !hasServingStage { closeEarlierStages() }
      let isWritten = isKnown && attempt { try own.write(to: path(of: stage), comment: Self.comment(getpid())) }
      // Other options than these must not pass for those of the last run.
      if !isWritten, (try? OptionList(file: path(of: stage))) != own { unlink(path(of: stage)) }
      if stage == nil { forgetStages() } else if mark != nil { unlink(path(of: nil)) }
    }
  }

  /// Takes the options that open the node out of the records of stages that had all ended.
  private func closeEarlierStages() {
    for stage in NodeStage.allCases {
      // A file that cannot be read starts no stage.
      guard let old = try? lastRun(of: stage), old.options.contains(where: \.opensNode) else { continue }
      do { try old.filter { !$0.opensNode }.write(to: path(of: stage), comment: Self.earlierComment) } catch {
        unlink(path(of: stage))
      }
    }
  }

  private static let earlierComment = "The options of the last run."

  /// Keeps stages that start at the same time from overwriting each other's protections.
  private func whileLocked<Failure>(_ body: () throws(Failure) -> Void) throws(Failure) {
    let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    defer { close(folder) }
    // A suspended process that holds the lock must not keep a node from serving.
    _ = (0..<1_000).first { _ in flock(folder, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK || usleep(2_000) != 0 }
    try body()
  }

  private func forgetStages() { for stage in NodeStage.allCases { unlink(path(of: stage)) } }

  // MARK: Protections

  private var protectionsPath: String { NodeStage.protectionsPath(in: directory) }

  private static let protectionsComment = "The protections that the node has had."
  static let damageRemedy =
    "correct that file or delete it; if you delete it, check by hand that the node has all the options that it needs"

  /// The protections that the node has had, and that nobody has dropped on purpose.
  package func protections() throws(ToolError) -> OptionList {
    try markedProtections().filter { $0.name != Self.restoredMark }
  }

  /// Whether the store was restored as a new node, which has yet to run with a permission. Such a node, as in a drill, has never
  /// kept a caller from writing.
  var hasOnlyRestoredPermissions: Bool {
    // The caller has read the protections before, and reports a failure.
    (try? markedProtections())?.has(Self.restoredMark) == true
  }

  private func markedProtections() throws(ToolError) -> OptionList {
    do {
      if let noted = try OptionList(file: protectionsPath) { return noted.withUnits }
      return Protection.expected(after: try lastRun() ?? OptionList(), of: nil, before: OptionList())
    } catch {
      throw ToolError(error.status, error.message, hint: Self.damageRemedy)
    }
  }

  /// Drops protections on purpose. A protection counts again once the node has run with it.
  package func forget(_ names: [String]) throws(ToolError) {
    guard try protections().names.contains(where: names.contains) else { return }
    try whileLocked { () throws(ToolError) in try changeProtections { $0.filter { !names.contains($0.name) } } }
  }

  private func changeProtections(_ change: (OptionList) -> OptionList) throws(ToolError) {
    let old = try markedProtections()
    let new = change(old)
    let isCurrent = new == old && (new.options.isEmpty || access(protectionsPath, F_OK) == 0)
    guard !isCurrent else { return }
    try new.write(to: protectionsPath, comment: Self.protectionsComment)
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
  /// - Parameters:
  ///   - options: those in the backup; nil if it has none.
  ///   - isSameNode: whether the store takes the place of the old node, with its keys.
  package func recordRestore(of options: OptionList?, isSameNode: Bool) {
    guard let options else { return record(OptionList(name: Self.restoredMark)) }
    let protections = Protection.forCopy(Protection.expected(after: options, of: nil, before: OptionList()))
    record(protections)
    guard !isSameNode else { return }
    // Without this file, the protections follow from those of the last run, as for the same node.
    try? protections.updated(with: OptionList(name: Self.restoredMark))
      .write(to: protectionsPath, comment: Self.protectionsComment)
  }

  /// Keeps an adopted copy from starting with the addresses, the backup folder and the audit log of its original.
  package func setAside() throws(ToolError) {
    guard rename(savedPath, originalPath) == 0 || errno == ENOENT else {
      throw .system("cannot rename \(savedPath)", errno)
    }
    try changeProtections(Protection.forCopy)
    if mark == nil, let last = try lastRun() { record(Protection.forCopy(last)) }
    forgetStages()
  }

  private func record(_ options: OptionList) {
    // Without this file, the next start only lacks a remark.
    try? options.write(to: path(of: nil), comment: Self.earlierComment)
  }
}
