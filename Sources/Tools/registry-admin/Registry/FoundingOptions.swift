import ArgumentParser
import ToolKit

/// What a new store is to hold; by default a new registry.
struct FoundingOptions: ParsableArguments {
  @Option(
    name: .shortAndLong,
    help: ArgumentHelp("The key of a registry or database: join it instead of creating one.", valueName: "key"))
  var bootstrap: KeyArgument?

  @Option(
    help: ArgumentHelp(
      "A checkpoint: go to this system core, whatever the founder and its chain say.", valueName: "key"))
  var system: KeyArgument?

  @Option(help: ArgumentHelp("Create a database of your own from this description.", valueName: "file"))
  var schema: String?
}
