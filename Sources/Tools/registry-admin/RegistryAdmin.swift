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
      InitCommand.self, RunCommand.self, StatusCommand.self, InviteCommand.self, AddWriterCommand.self,
      RemoveWriterCommand.self,
      RotateCommand.self, RecoverQuorumCommand.self, ConfirmCommand.self, RecomputeCommand.self, PrivacyCommand.self,
      MakeTokenCommand.self,
      BackupCommand.self,
      RestoreCommand.self,
      AdoptCommand.self, SchemaCommand.self, DoctorCommand.self, ConfigCommand.self, StageOptionsCommand.self,
    ])
}
