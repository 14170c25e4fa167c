import ArgumentParser
import ToolKit

@main
struct AbLinearize: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "ab-linearize",
    abstract: "Merge logs into one order.",
    version: Version.current,
    subcommands: [
      OrderCommand.self, CausalCommand.self, ReadCommand.self, ViewCommand.self, AppendCommand.self, ClockCommand.self,
      FollowCommand.self, ExplainCommand.self, GraphCommand.self, StatusCommand.self,
    ])
}
