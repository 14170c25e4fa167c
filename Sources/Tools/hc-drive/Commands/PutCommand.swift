import ArgumentParser
import Hyperdrive
import ToolKit

struct PutCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "put", abstract: "Write one file of a drive, from a file or standard input.")

  @Flag(name: [.customShort("x"), .customLong("executable")], help: "The file may be run.")
  var isExecutable = false

  @OptionGroup var drive: DriveOptions

  @Argument(help: "Where it will be in the drive.")
  var path: String

  @Argument(help: "The file to read; - for standard input.", completion: .file())
  var file = "-"

  func run() throws {
    let open = try OpenDrive(writing: drive)
    let target = try DrivePath(path, convention: .unix)
    guard !path.contains("\\") else {
      throw ToolError(.usage, "\(path) has a backslash, which JavaScript programs take for a slash")
    }
    guard try target == .root || open.drive.members(of: target).isEmpty else {
      throw ToolError(.refused, "\(target) is a folder", hint: "name the file in it: \(target)/NAME")
    }
    var folder = target.folder
    while folder != .root {
      guard try open.drive.file(folder) == nil else {
        throw ToolError(.refused, "\(folder) is a file, so nothing can be in it", hint: "`hc-drive rm` removes it")
      }
      folder = folder.folder
    }
    let reader = try file == "-" ? FileReader.standardInput() : FileReader(file)
    let contents = try ContentStore(open)
    try open.drive.batch { try contents.put(reader, at: target, isExecutable: isExecutable, $0) }
    try contents.finish()
  }
}
