import ArgumentParser
import ToolKit

/// The options for a node's scheduled backups and compactions.
struct JobOptions: ParsableArguments {
  @Option(
    name: .customLong("backup"), help: ArgumentHelp("Add a snapshot to this backup folder each day.", valueName: "dir"),
    completion: .directory, transform: BackupFolder.parse)
  var folder: String?

  @Flag(name: .customLong("backup-secrets"), help: "With --backup: include the node's secret keys.")
  var includesSecrets = false

  @Option(
    name: .customLong("keep-backups"),
    help: ArgumentHelp("With --backup: delete snapshots older than this, such as 30d.", valueName: "age"),
    transform: DurationArgument.age)
  var backupAge: DurationArgument?

  @Option(
    name: .customLong("keep-history"),
    help: ArgumentHelp("Delete history older than this, such as 30d, from this node's store.", valueName: "age"),
    transform: DurationArgument.age)
  var historyAge: DurationArgument?

  @Flag(
    name: .customLong("drop-hashes"),
    help: "With --keep-history: free more space by also deleting the hashes that verify the deleted history.")
  var dropsHashes = false

  var given: [String] {
    [("--backup", folder != nil), ("--keep-history", historyAge != nil)].filter(\.1).map(\.0)
  }

  func validate() throws {
    if folder == nil, includesSecrets || backupAge != nil {
      throw ValidationError("\(includesSecrets ? "--backup-secrets" : "--keep-backups") needs --backup")
    }
    if dropsHashes, historyAge == nil { throw ValidationError("--drop-hashes needs --keep-history") }
    for (option, age) in [("--keep-backups", backupAge), ("--keep-history", historyAge)] where age?.milliseconds == 0 {
      throw ValidationError("\(option) must be an age above 0, such as 30d")
    }
  }
}
