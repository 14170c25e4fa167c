import ArgumentParser
import Hyperdrive

struct LinkCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ln", abstract: "Make a symbolic link in a drive.")

  @OptionGroup var drive: DriveOptions

  @Argument(help: "The path that the link points to.")
  var target: String

  @Argument(help: "The path of the new link in the drive.")
  var path: String

  func run() throws {
    let open = try OpenDrive(writing: drive)
    try open.drive.link(DrivePath(path, convention: .unix), to: target)
  }
}
