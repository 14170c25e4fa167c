import ArgumentParser
import ToolKit

/// The options for a node's scheduled backups and compactions.
struct JobOptions: ParsableArguments {
  @Option(
    name: .customLong("backup"), help: ArgumentHelp("Add a snapshot to this backup folder each day.", valueName: "dir"),
    completion: .directory)
  var folder: String?

  @Flag(name: .customLong("backup-secrets"), help: "With --backup: include the node's secret keys.")
  var includesSecrets = false

  @Option(
    name: .customLong("keep-backups"),
    help: ArgumentHelp("With --backup: delete snapshots older than this, such as 30d.", valueName: "age"))
  var backupAge: Age?

  @Option(
    name: .customLong("keep-history"),
    help: ArgumentHelp("Delete history older than this, such as 30d, from this node's store.", valueName: "age"))
  var historyAge: Age?

  /// A duration that needs its unit: whoever writes 30 does not mean seconds.
  struct Age: ExpressibleByArgument {
    let duration: DurationArgument
    let isValid: Bool

    init?(argument: String) {
      guard let duration = DurationArgument(argument: argument) else { return nil }
      (self.duration, isValid) = (duration, argument.last?.isLetter == true && duration.milliseconds > 0)
    }
  }

  var given: [String] {
    [("--backup", folder != nil), ("--keep-history", historyAge != nil)].filter(\.1).map(\.0)
  }

  func validate() throws {
    if folder == "" { throw ValidationError("--backup takes the name of a folder") }
    if folder == nil, includesSecrets || backupAge != nil {
      throw ValidationError("\(includesSecrets ? "--backup-secrets" : "--keep-backups") needs --backup")
    }
    for (option, age) in [("--keep-backups", backupAge), ("--keep-history", historyAge)] where age?.isValid == false {
      throw ValidationError("\(option) takes an age above 0 with its unit, such as 30d")
    }
  }
}
