import ArgumentParser
import ToolKit

/// `dht-node(1)`: runs a node of a DHT, and asks others.
@main
struct DHTNodeTool: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "dht-node",
    abstract: "Run or query a DHT, through which nodes find each other by key.",
    version: Version.current,
    subcommands: [RunCommand.self, PingCommand.self, FindCommand.self, LookupCommand.self])
}
