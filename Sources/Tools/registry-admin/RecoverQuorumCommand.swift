import ArgumentParser
import ToolKit

struct RecoverQuorumCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "recover-quorum",
    abstract: "Recover a cluster that has lost its majority of indexers for good.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(
    name: .customLong("dry-run"), help: "Show which indexers would remain and what would be lost, and change nothing.")
  var isDryRun = false

  @Flag(
    name: .customLong("force"),
    help:
      """
      Recover even if a majority of the indexers may be up, or if this node \
      is stopped and cannot check which indexers are up.
      """)
  var isForced = false

  @Argument(
    help: """
      The local keys or names of all lost indexers; if you give none, \
      --dry-run assumes that the silent indexers are lost.
      """)
  var lost: [NodeArgument] = []
}
