import ArgumentParser
import Hypercore
import Hyperdrive
import ToolKit

struct VerifyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "verify", abstract: "Check all blocks and entries of a drive that are stored here.")

  @OptionGroup var version: VersionOptions
  @OptionGroup var drive: DriveOptions

  func run() throws {
    let open = try OpenDrive(reading: drive, at: version.version)
    for (name, log) in [("list of files", open.drive.log), ("contents", try open.drive.contents())] {
      let audit = try log.audit()
      guard audit.isSound else {
        try? open.warnOfLostFiles()
        throw ToolError(
          .integrity, "blocks of the \(name) are damaged", hint: "`hc-log verify` names them; peers can send them again"
        )
      }
    }
    var (files, count, missing) = (try open.drive.files(), 0, 0)
    while let file = try files.next() {
      count += 1
      guard let content = try file.content else { continue }
      guard try content.isStored() else {
        missing += 1
        continue
      }
      var reader = try content.reader()
      do { while try reader.next() != nil {} } catch is LogError { missing += 1 }
    }
    try open.warnOfLostFiles()
    let output = Output.standard()
    try output.line(
      "\(counted(count, "file")) checked" + (missing == 0 ? ", all valid" : ", \(missing) of them not complete here"))
    try output.flush()
    if missing > 0 { throw NegativeAnswer() }
  }
}
