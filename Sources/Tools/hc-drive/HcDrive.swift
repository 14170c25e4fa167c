import ArgumentParser
import ToolKit

/// `hc-drive(1)`: signed folders of files.
@main
struct HcDrive: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "hc-drive",
    abstract: "Signed folders of files.",
    version: Version.current,
    subcommands: [
      CreateCommand.self, ImportCommand.self, PutCommand.self, LinkCommand.self, RemoveCommand.self, ListCommand.self,
      CatCommand.self, GetCommand.self, InfoCommand.self, DiffCommand.self, VerifyCommand.self, FreeCommand.self,
      ServeCommand.self, PublishCommand.self, PinCommand.self, VersionsCommand.self, TagCommand.self,
      DeleteCommand.self,
    ])
}
