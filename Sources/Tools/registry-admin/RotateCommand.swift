import ArgumentParser
import ToolKit

struct RotateCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "rotate", abstract: "Replace a lost member with a new node, in one atomic step.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(
    name: .customLong("dry-run"),
    help: "Show how many votes are needed before, during and after the replacement, and change nothing.")
  var isDryRun = false

  @Flag(
    name: .customLong("force"),
    help: """
      Proceed even if too few indexers are known to be up, or the old \
      node holds the last replica of a model's version.
      """)
  var isForced = false

  @Flag(name: .customLong("live"), help: "Replace the member even if it is up.")
  var isLive = false

  @Option(
    name: .customLong("seen-within"),
    help: ArgumentHelp(
      "If this node is not running, assume that a member is up if its last log entry "
        + "arrived at most this long before the store's newest log entry.",
      valueName: "time"))
  var window: DurationArgument?

  @Argument(help: "The lost member's local key or name.")
  var lost: NodeArgument

  @Argument(help: "The new node's local key or name.")
  var new: NodeArgument
}
