import ArgumentParser
import ToolKit

/// `hc-log(1)`: signed append-only logs.
@main
struct HcLog: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "hc-log",
    abstract: "Create, read, verify and replicate signed append-only logs.",
    version: Version.current,
    subcommands: [CreateCommand.self, AppendCommand.self, CatCommand.self, ListCommand.self, ReplicateCommand.self],
    groupedSubcommands: [
      CommandGroup(
        name: "More",
        subcommands: [
          InfoCommand.self, VerifyCommand.self, ProofCommand.self, ExportCommand.self, ImportCommand.self,
          StreamCommand.self, TruncateCommand.self, ClearCommand.self, ConfirmCommand.self,
        ])
    ])
}
