import ArgumentParser
import ToolKit

/// `hdb-view(1)`: the database view of a registry, or any database in a log.
@main
struct HdbView: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "hdb-view",
    abstract: "Read the database of ordered logs.",
    version: Version.current,
    subcommands: [GetCommand.self, FindCommand.self, ScanCommand.self, CountCommand.self, WatchCommand.self],
    groupedSubcommands: [
      CommandGroup(
        name: "More",
        subcommands: [
          HistoryCommand.self, DiffCommand.self, InfoCommand.self, NodesCommand.self, SchemaCommand.self,
          ApplyCommand.self,
        ])
    ])
}
