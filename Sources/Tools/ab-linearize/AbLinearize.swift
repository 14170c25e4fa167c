import ArgumentParser
import ToolKit

@main
struct AbLinearize: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "ab-linearize",
    abstract: "Merge the logs of several writers into one order, and explain that order.",
    discussion:
      "A base is a set of logs that are merged into one order; every database is a "
      + "base. A view is a log that is computed from that order.",
    version: Version.current,
    subcommands: [
      OrderCommand.self, StatusCommand.self, ConflictsCommand.self, ExplainCommand.self, GraphCommand.self,
      FollowCommand.self,
    ],
    groupedSubcommands: [
      CommandGroup(
        name: "Classic Autobase",
        subcommands: [AppendCommand.self, ViewCommand.self, ReadCommand.self, CausalCommand.self, ClockCommand.self])
    ])
}
