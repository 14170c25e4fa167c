import ArgumentParser
import ToolKit

struct RecoverQuorumCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "recover-quorum",
    abstract: "Recover a cluster that has lost its majority of indexers for good.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("dry-run"), help: "Show which nodes would decide and what is given up, and change nothing.")
  var isDryRun = false

  @Flag(name: .customLong("force"), help: "Recover even if enough indexers may be up, or if no running node can tell.")
  var isForced = false

  @Argument(
    help: "The local keys or names of all lost indexers (with --dry-run, default: the silent ones).")
  var lost: [NodeArgument] = []
}
