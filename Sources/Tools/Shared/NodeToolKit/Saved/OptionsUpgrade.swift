import Basics
import Corestore
import Glibc
import RegistryNode
import ToolKit

/// The saved options of a store on which a release before 0.7.0 has run.
///
/// Those releases used the saved options only on request, and kept the options of the last run and the protections in further
/// files. Now that every launcher reads the saved options, an option that lay unused must not open the node, or delete data.
struct OptionsUpgrade {
  /// The saved options for this release.
  private(set) var saved: OptionList?
  let isNeeded: Bool
  private var dropped = OptionList()
  private let directory: String

  private static func lastRunFiles(in directory: String) -> [OptionFile] {
    ([""] + NodeStage.allCases.map { "." + $0.rawValue }).map { OptionFile(path: directory + "/node.last-run" + $0) }
  }

  private static func protectionsFile(in directory: String) -> OptionFile {
    OptionFile(path: directory + "/node.protections")
  }

  init(of old: OptionList?, in directory: String) {
    self.directory = directory
    saved = old
    let (lastRunFiles, protectionsFile) = (Self.lastRunFiles(in: directory), Self.protectionsFile(in: directory))
    isNeeded = (lastRunFiles + [protectionsFile]).contains(where: \.exists)
    guard isNeeded else { return }
    // A file that cannot be read shows no use of the saved options, and gives no protection.
    // A run in one process has removed the files of the stages, but a run in stages has left the file of that process.
    let ofStages = lastRunFiles.dropFirst().filter(\.exists)
    let last = (ofStages.isEmpty ? lastRunFiles : ofStages).compactMap { try? $0.read(isStrict: false) }.reduce(
      OptionList()
    ) { $0.updated(with: $1) }
    .withUnits
    let remembered = (try? protectionsFile.read(isStrict: false))?.withUnits ?? last

    var kept = old ?? OptionList()
    let isPartial =
      ofStages.isEmpty && lastRunFiles[0].begins(with: "The addresses and protections of the node's last run.")
    if Self.wasIgnored(kept, by: last, isComplete: !isPartial), !Self.isNew(directory) {
      dropped = kept.filter { option in
        let opens = option.effect == .opens || option.effect == .opensIfPrivate
        // A time for the trash is among the remembered protections only if it is long.
        let changesNode = option.effect == .locates || option.effect == .deletes || option.name == "--trash"
        return opens || changesNode && !last.options.contains(option) && !remembered.options.contains(option)
      }
      kept = kept.dropping(dropped.names)
    }
    let protections = remembered.filter { option in
      // `--http-read token` is also remembered for a node that only had it by default.
      option.effect == .protects && !kept.has(option.name)
        && (last.options.contains(option) || option.setting.valueThatOpens == nil && Self.isUsable(option))
    }
    if old != nil || !protections.isEmpty { saved = kept.updated(with: protections) }
  }

  /// - Parameter isComplete: whether the record has all options. Release 0.5.0 recorded only addresses and protections.
  private static func wasIgnored(_ saved: OptionList, by last: OptionList, isComplete: Bool) -> Bool {
    let recordedBefore = ["--listen", "--http", "--advertise", "--rights", "--allow-write", "--admin"]
    return saved.options.contains { option in
      let isRecorded = isComplete ? option.setting.isTaken(by: nil) : recordedBefore.contains(option.name)
      return isRecorded && !last.options.contains(option)
    }
  }

  /// Whether the node has never served, because it was just created or restored.
  private static func isNew(_ directory: String) -> Bool {
    let lines = readStateFile(lastRunFiles(in: directory)[0].path)?.split(separator: UInt8(ascii: "\n")) ?? []
    return lines.contains { ["--created", "--restored"].contains(String(decoding: $0, as: UTF8.self)) }
  }

  /// A folder that is gone would keep the node from starting.
  private static func isUsable(_ option: OptionList.Option) -> Bool {
    !option.isPath || access(Folder.parent(of: option.value ?? ""), F_OK) == 0
  }

  /// Call this once ``saved`` is stored.
  func finish(warn: (String) -> Void) {
    Self.removeEarlierFiles(in: directory)
    guard !dropped.isEmpty else { return }
    warn(
      "the node's last run did not use its saved options, so these are no longer saved: \(dropped.textWithoutCommands); "
        + "\(here: "registry-admin options") saves those that you still want")
  }

  static func removeEarlierFiles(in directory: String) {
    for file in lastRunFiles(in: directory) + [protectionsFile(in: directory)] { file.remove() }
  }
}

extension OptionList {
  /// These options with the units that releases before 0.7.0 assumed, and that are now required.
  package var withUnits: Self {
    Self(
      options.map { option in
        guard let value = option.value, value != "0", let last = value.last else { return option }
        var option = option
        if option.name == "--trash", last.isNumber || last == "m" {
          option.value = value + (last == "m" ? "in" : "s")
        } else if option.setting.value.name == "size", Int(value) ?? .max < 1_000 {
          option.value = value + "B"
        }
        return option
      })
  }
}
