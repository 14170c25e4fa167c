import ArgumentParser
import ToolKit

struct RestoreCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restore", abstract: "Restore a backup into a new store, by default as a new node.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(
    name: .customLong("as-writer"), help: "Print the command with which the new node replaces the old node as a writer."
  )
  var asWriter = false

  @Flag(
    name: .customLong("resurrect"),
    help: "Bring back the old node itself; needs its secrets, --beyond and --force.")
  var resurrect = false

  @Flag(
    name: .customLong("new-cluster"),
    help: "After the loss of all nodes: create a node that is the only indexer; needs --force.")
  var isNewCluster = false

  @Option(
    name: .customLong("beyond"),
    help: ArgumentHelp(
      "With --resurrect: the longest length of the old node's log that any peer has.", valueName: "length"))
  var beyond: UInt64?

  @Flag(
    name: .customLong("force"),
    help: "Declare that the old node never runs again; with --new-cluster, that none of them does.")
  var isForced = false

  @Flag(
    name: .customLong("allow-damage"),
    help: "Leave out the damaged blocks of a backup; peers can send them again.")
  var allowsDamage = false

  @Flag(name: .customLong("dry-run"), help: "Check everything and make the store, then remove it again.")
  var isDryRun = false

  @Option(
    name: .customLong("snapshot"),
    help: ArgumentHelp("The snapshot of a repository (default: the newest complete one).", valueName: "number"))
  var number: UInt64?

  @Option(
    name: .customLong("model"),
    help: ArgumentHelp(
      "Only bring NAME or NAME@REVISION from a snapshot back into the cluster of a running node.", valueName: "name"))
  var model: String?

  @Argument(help: "The backup file or repository; - is standard input.")
  var file: String

  func validate() throws {
    if model != nil, asWriter || resurrect || isNewCluster || allowsDamage {
      throw ValidationError("--model excludes --as-writer, --resurrect, --new-cluster and --allow-damage.")
    }
    if asWriter, resurrect {
      throw ValidationError("--as-writer makes a new writer, --resurrect brings back the old one.")
    }
    if isNewCluster, asWriter || resurrect {
      throw ValidationError("--new-cluster excludes --as-writer and --resurrect.")
    }
    if !resurrect, beyond != nil || isForced && !isNewCluster {
      throw ValidationError("--beyond needs --resurrect, and --force needs that or --new-cluster.")
    }
  }
}
