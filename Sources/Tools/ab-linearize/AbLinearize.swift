import ArgumentParser
import ToolKit

@main
struct AbLinearize: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "ab-linearize",
    abstract: "Merge logs into one order.",
    version: Version.current,
    subcommands: [OrderCommand.self, StatusCommand.self, ExplainCommand.self, GraphCommand.self, FollowCommand.self],
    groupedSubcommands: [
      CommandGroup(
        name: "Classic Autobase",
        subcommands: [AppendCommand.self, ViewCommand.self, ReadCommand.self, CausalCommand.self, ClockCommand.self])
    ])
}
