import ArgumentParser
import RegistryNode
import ToolKit

struct AddWriterCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "add-writer", abstract: "Add a node as a member, by default as an indexer, which votes.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("dry-run"), help: "Check everything and change nothing.")
  var isDryRun = false

  @Flag(
    name: .customLong("no-vote"),
    help: "Make the node a plain writer, which does not vote; if it is an indexer now, it loses its vote.")
  var isPlain = false

  @Flag(
    name: .customLong("force"),
    help: "Change whether the member votes, even if too few indexers would then be up to form a majority.")
  var isForced = false

  @Option(
    help: ArgumentHelp(
      "Let a JavaScript member into a private database by this key. An existing member keeps its role.",
      valueName: "key"))
  var serverKey: KeyArgument?

  @Argument(help: "The new node's local key, or its name while it is connected.")
  var writer: NodeArgument

  func perform() throws {
    try Membership(
      change: isPlain ? .addPlain : .add, writer: writer, serverKey: serverKey?.key, isDryRun: isDryRun,
      isForced: isForced, location: location,
      options: options
    ).perform()
  }
}
