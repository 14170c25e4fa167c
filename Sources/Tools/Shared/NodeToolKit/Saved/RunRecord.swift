import Basics
import Corestore
import Glibc
package import RegistryNode
import ToolKit

/// The options with which the processes of a node serve, for other tools to show. No process starts from this record.
///
/// Each stage has a file of its own, so that a stage that finds the disk full can remove its outdated file.
package struct RunRecord {
  private let directory: String

  private static let stages: [NodeStage?] = [nil] + NodeStage.allCases

  package init(directory: String) { self.directory = directory }

  private func file(of stage: NodeStage?) -> OptionFile {
    OptionFile(path: directory + "/node.run" + (stage.map { "." + $0.rawValue } ?? ""))
  }

  private static func comment(_ process: Int32) -> String { "The options of the process \(process)." }

  /// A file that cannot be read only leaves the tools less to show.
  private func options(of stage: NodeStage?) -> OptionList? { try? file(of: stage).read(isStrict: false) }

  /// The options with which the node runs, or has last run; nil if none are recorded.
  package var lastRun: OptionList? {
    // A node's first backup can begin before the node has written its record.
    let isStaged = NodeStage.allCases.contains { $0.holder(directory: directory) != nil }
    let lists = Self.stages.reversed().compactMap { stage in
      let process =
        stage.map { $0.holder(directory: directory) } ?? (isStaged ? nil : NodeLock.holder(directory: directory))
      guard let process else { return options(of: stage) }
      return options(ofProcess: process, stage: stage).filter { $0.effect != .ofProcess && $0.effect != .setsUp }
        .absolute
    }
    return lists.isEmpty ? nil : lists.reduce(OptionList()) { $0.updated(with: $1) }
  }

  /// The options of a running process.
  ///
  /// - Parameter includesUnsaved: whether to include the options that last for this run only.
  package func options(ofProcess process: Int32, stage: NodeStage?, includesUnsaved: Bool = true) -> OptionList {
    if file(of: stage).begins(with: Self.comment(process)), let own = options(of: stage) {
      return own.filter { includesUnsaved || $0.term != .oneRun }
    }
    // The process is still starting, or has found the disk full. Saved options that cannot be read would have ended it.
    let saved = (try? SavedOptions(directory: directory).read()) ?? OptionList()
    let given = OptionList(among: ProcessArguments.of(process)).withUnits
    let inherited = saved.dropping(given.droppedNames).filter { $0.setting.isTaken(by: stage) }
    let all = inherited.updated(with: given.filter { includesUnsaved || $0.effect != .opens || saved.has($0.name) })
    let idle = all.idle
    return all.filter { !idle.has($0.name) }
  }

  /// The command that brings a stage back as it ran. Only the store's owner may see it, since it can hold secrets.
  package func restartCommand(of stage: NodeStage) -> String {
    let unsaved = options(of: stage)?.filter { $0.term == .oneRun } ?? OptionList()
    guard !unsaved.isEmpty else { return stage.command }
    let store = SafeText.word(Folder.absolute(directory))
    return "registry-admin run --stage \(stage.rawValue) --store \(store) \(unsaved.text)"
  }

  /// Records the options of this process, which has begun to serve.
  func write(_ options: OptionList, of stage: NodeStage?) throws {
    try OptionFile.whileLocked(in: directory) {
      // Once all stages have ended, the next stages may be meant to run differently.
      if stage == nil || !hasServingStage { forget() }
      file(of: stage).remove()
      try file(of: stage).write(options, comment: Self.comment(getpid()))
    }
  }

  private var hasServingStage: Bool {
    NodeStage.allCases.contains { stage in
      stage.holder(directory: directory).map { file(of: stage).begins(with: Self.comment($0)) } == true
    }
  }

  func forget() { for stage in Self.stages { file(of: stage).remove() } }
}
