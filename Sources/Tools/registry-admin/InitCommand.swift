import ArgumentParser
import ToolKit

struct InitCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "init",
    abstract: "Create a store and its database without starting the node, and print the keys.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions
  @OptionGroup var founding: FoundingOptions

  func run() throws { try Setup(location: location, options: options, founding: founding).perform() }
}
