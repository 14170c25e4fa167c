import ArgumentParser
import ToolKit

struct RestoreCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore", abstract: "Restore a backup into a new store, by default as a new node.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(
    name: .customLong("as-writer"),
    help: "Also print the command that makes the restored node a member in place of the old node."
  )
  var asWriter = false

  @Flag(
    name: .customLong("resurrect"),
    help: "Restore the old node with its own identity; requires a backup with secrets, --beyond and --force.")
  var resurrect = false

  @Flag(
    name: .customLong("new-cluster"),
    help: "Start a new cluster after all nodes were lost, with the restored node as its only indexer; needs --force.")
  var isNewCluster = false

  @Option(
    name: .customLong("beyond"),
    help: ArgumentHelp(
      "With --resurrect: the length of the longest copy of the old node's log at any peer, in blocks.",
      valueName: "length"))
  var beyond: UInt64?

  @Flag(
    name: .customLong("force"),
    help: "Confirm that the old node will never run again. With --new-cluster, confirm this for all old nodes.")
  var isForced = false

  @Flag(
    name: .customLong("allow-damage"),
    help: "Leave out the damaged blocks of a backup; peers can send them again.")
  var allowsDamage = false

  @Flag(
    name: .customLong("dry-run"), help: "Test the restore: check everything and create the store, then remove it again."
  )
  var isDryRun = false

  @Option(
    name: .customLong("snapshot"),
    help: ArgumentHelp(
      "The snapshot to restore from a repository (default: the newest complete one).", valueName: "number"))
  var number: UInt64?

  @Option(
    name: .customLong("model"),
    help: ArgumentHelp(
      "Restore only this model, NAME or NAME@REVISION, from a snapshot into the cluster of a running node.",
      valueName: "name"))
  var model: String?

  @Argument(help: "The backup file or repository; - is standard input.")
  var file: String

  func validate() throws {
    if model != nil, asWriter || resurrect || isNewCluster || allowsDamage {
      throw ValidationError(
        "--model cannot be combined with --as-writer, --resurrect, --new-cluster or --allow-damage.")
    }
    if asWriter, resurrect {
      throw ValidationError(
        "--as-writer (create a new writer) cannot be combined with --resurrect (bring back the old writer).")
    }
    if isNewCluster, asWriter || resurrect {
      throw ValidationError("--new-cluster cannot be combined with --as-writer or --resurrect.")
    }
    if !resurrect, beyond != nil || isForced && !isNewCluster {
      throw ValidationError("--beyond requires --resurrect, and --force requires --resurrect or --new-cluster.")
    }
  }
}
