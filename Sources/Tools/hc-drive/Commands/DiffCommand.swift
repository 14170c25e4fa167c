import ArgumentParser
import Hyperdrive
import JSON
import ToolKit

struct DiffCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "diff", abstract: "Show what changed in a drive since a version.")

  @OptionGroup var options: OutputOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var drive: DriveOptions

  @Argument(help: "The older version.")
  var old: UInt64

  @Argument(help: "The newer version (default: the newest).")
  var new: UInt64?

  func run() throws {
    let open = try OpenDrive(reading: drive, peers, at: new)
    guard old <= open.drive.version else {
      throw ToolError(.usage, "version \(old) is newer than \(open.drive.version)", hint: "give the older one first")
    }
    guard try open.drive.isVersion(old) else { throw DriveError.notAVersion(old) }
    let output = Output.standard()
    for change in try open.drive.changes(since: old) {
      let kind: MirrorStep.Kind = change.then == nil ? .add : change.now == nil ? .remove : .change
      try options.json
        ? output.line(["change": .string(kind.rawValue), "path": .string("\(change.path)")])
        : output.line("\(kind.sign) \(SafeText.line("\(change.path)"))")
    }
    try output.flush()
  }
}
