import ArgumentParser
import Hyperdrive
import ToolKit

struct RemoveCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rm", abstract: "Remove files from a drive. Earlier versions keep them.")

  @Flag(name: .shortAndLong, help: "Remove folders with all their contents.")
  var recursive = false

  @OptionGroup var drive: DriveOptions

  @Argument(help: "The paths of the files to remove.")
  var paths: [String]

  func run() throws {
    let open = try OpenDrive(writing: drive)
    try open.drive.batch { batch in
      for text in paths {
        let path = try DrivePath(text, convention: .unix)
        let members = try open.drive.files(in: path).collect().map(\.path)
        if try path != .root && batch.remove(path) { continue }
        guard !members.isEmpty else { throw ToolError(.negative, "the drive has no file \(path)") }
        guard recursive else {
          throw ToolError(
            .usage, "cannot remove \(path), because it is a folder with \(counted(members.count, "file"))",
            hint: "pass --recursive to remove the folder with its files")
        }
        for member in members { try batch.remove(member) }
      }
    }
  }
}
