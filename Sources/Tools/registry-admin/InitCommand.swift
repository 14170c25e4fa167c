import ArgumentParser
import NodeToolKit
import ToolKit
import TransportToolKit

struct InitCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "init",
    abstract: "Create a store and its database without starting the node, and print the keys.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions
  @OptionGroup var founding: FoundingOptions

  @Option(
    help: ArgumentHelp(
      "With --cluster: listen on this HOST:PORT while waiting for the other nodes.", valueName: "address"))
  var listen: [ListenAddress] = []

  func validate() throws {
    if !listen.isEmpty, !founding.cluster.isGiven {
      throw ValidationError(
        "`registry-admin init` accepts --listen only together with "
          + "--cluster; to start a node, use `registry-admin run`")
    }
  }

  func run() throws {
    let setup = Setup(
      location: location, options: options, founding: founding, listen: listen)
    try setup.perform()
  }
}
