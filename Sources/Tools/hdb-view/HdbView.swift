import ArgumentParser
import ToolKit

/// `hdb-view(1)`: the database view of a registry, or any database in a log.
@main
struct HdbView: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "hdb-view",
    abstract: "Query the records of a database and their history, in a store or at another node.",
    discussion: "The view is the log that holds the records. It grows as records change, so "
      + "its length serves as a version number of the database.",
    version: Version.current,
    subcommands: [
      GetCommand.self, FindCommand.self, ScanCommand.self, CountCommand.self, SQLCommand.self, WatchCommand.self,
    ],
    groupedSubcommands: [
      CommandGroup(
        name: "More",
        subcommands: [
          HistoryCommand.self, DiffCommand.self, ExportCommand.self, InfoCommand.self, NodesCommand.self,
          SchemaCommand.self, ApplyCommand.self,
        ])
    ])
}
