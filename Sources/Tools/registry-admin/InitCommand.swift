import ArgumentParser
import ToolKit

struct InitCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "init", abstract: "Create the store and the registry if they are missing, and print the keys.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Option(
    name: .shortAndLong,
    help: ArgumentHelp("The registry's key: join it instead of creating one.", valueName: "key"))
  var bootstrap: KeyArgument?

  @Option(help: ArgumentHelp("Create a database of your own from this description.", valueName: "file"))
  var schema: String?

  func run() throws {
    try Setup(location: location, options: options, bootstrap: bootstrap?.key, schema: schema).perform()
  }
}
