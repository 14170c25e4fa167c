import ArgumentParser
import ToolKit

/// `registry-admin(1)`: sets up, runs and examines a node of the registry.
@main
struct RegistryAdmin: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "registry-admin",
    abstract: "Set up, run and examine a node of the registry, or of your own database.",
    version: Version.current,
    subcommands: [
      StartCommand.self, StopCommand.self, RunCommand.self, StatusCommand.self, InviteCommand.self, BackupCommand.self,
      DoctorCommand.self,
    ],
    groupedSubcommands: [
      CommandGroup(
        name: "Setup",
        subcommands: [
          InitCommand.self, KeyCommand.self, SchemaCommand.self, RetentionCommand.self, OptionsCommand.self,
          ConfigCommand.self,
          FetchProgramsCommand.self, StageOptionsCommand.self,
        ]),
      CommandGroup(
        name: "Access",
        subcommands: [
          GrantCommand.self, GrantsCommand.self, RevokeCommand.self, PrivacyCommand.self, MakeTokenCommand.self,
        ]),
      CommandGroup(
        name: "Membership",
        subcommands: [
          AddWriterCommand.self, RemoveWriterCommand.self, RotateCommand.self, ConfirmCommand.self,
          AdminAddWriterCommand.self,
        ]),
      CommandGroup(
        name: "Recovery",
        subcommands: [
          RestoreCommand.self, SnapshotsCommand.self, AdoptCommand.self, RecoverQuorumCommand.self,
          RecomputeCommand.self, RepairCommand.self, CompactCommand.self,
        ]),
    ])
}
