import ArgumentParser
import Hypercore
import Hyperdrive
import ToolKit

struct CatCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "cat", abstract: "Print all or part of a file of a model or drive.")

  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions

  @Option(
    name: [.customShort("r"), .customLong("range")], parsing: .unconditional,
    help: ArgumentHelp(
      "Print only these bytes: 3..7 is bytes 3 to 6, and -10.. is the last ten bytes.", valueName: "range"))
  var range: BlockRange?

  @OptionGroup var drive: DriveOptions

  @Argument(help: "The path of the file in the model or drive.")
  var path: String?

  func run() throws {
    let open = try OpenDrive(reading: drive, peers, at: version.version)
    open.model?.warn()
    let file = try open.file(open.path(path, drive.drive))
    guard let content = try file.content else { return }
    var part: Range<UInt64>?
    if let range {
      if file.entry.blob?.isBlockMap == true { try open.fetch(0..<1, of: file) }
      let byteCount = try content.byteCount()
      guard let bytes = range.resolve(length: byteCount) else {
        throw ToolError(
          .negative,
          "the range \(range.defaultValueDescription) is out of bounds: the file "
            + "\(file.path) has \(counted(byteCount, "byte"))")
      }
      part = bytes
    }
    let output = Output.standard()
    defer { try? output.flush() }
    try open.stream(file, part) { try output.writeData($0) }
    try output.flush()
  }
}
