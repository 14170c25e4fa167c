import ArgumentParser
import RegistryNode
import ToolKit

struct RemoveWriterCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "remove-writer", abstract: "Remove a member from the cluster.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("dry-run"), help: "Check everything and change nothing.")
  var isDryRun = false

  @Flag(
    name: .customLong("force"),
    help: """
      Remove the member even if too few indexers would be up, or if the \
      member holds the last replica of a model's version.
      """)
  var isForced = false

  @Argument(help: "The member's local key or name, as `registry-admin status` prints it.")
  var writer: NodeArgument

  func perform() throws {
    try Membership(
      change: .remove, writer: writer, isDryRun: isDryRun, isForced: isForced, location: location, options: options
    ).perform()
  }
}
