import ArgumentParser
import ToolKit

/// `hc-drive(1)`: signed folders of files.
@main
struct HcDrive: ToolCommand {
  static let configuration = CommandConfiguration(
    commandName: "hc-drive",
    abstract: "Publish, download and manage models and other folders of files.",
    discussion: "A drive is a signed folder with versions. To read a model as a drive, write model:NAME[@VERSION].",
    version: Version.current,
    subcommands: [PublishCommand.self, GetCommand.self, ListCommand.self, VersionsCommand.self, TagCommand.self],
    groupedSubcommands: [
      CommandGroup(
        name: "More",
        subcommands: [
          CatCommand.self, InfoCommand.self, DiffCommand.self, VerifyCommand.self, PinCommand.self, DeleteCommand.self,
          MirrorCommand.self, PruneCommand.self, TrashCommand.self, UndeleteCommand.self,
        ]),
      CommandGroup(
        name: "Own drive",
        subcommands: [
          CreateCommand.self, ImportCommand.self, PutCommand.self, LinkCommand.self, RemoveCommand.self,
          FreeCommand.self, ServeCommand.self,
        ]),
    ])
}
