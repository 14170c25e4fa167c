import ArgumentParser
import ToolKit

struct AddWriterCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "add-writer", abstract: "Make a node a writer and an indexer.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("dry-run"), help: "Check everything and change nothing.")
  var isDryRun = false

  @Argument(help: "The new node's local key, or its name while it is connected.")
  var writer: NodeArgument

  func run() throws {
    try Membership(change: .add, writer: writer, isDryRun: isDryRun, location: location, options: options).perform()
  }
}
