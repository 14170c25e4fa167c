import ArgumentParser
import Hypercore
import Hyperdrive
import ToolKit

struct CatCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "cat", abstract: "Write a file of a drive, or a part of it, to standard output.")

  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions

  @Option(
    name: [.customShort("r"), .customLong("range")], parsing: .unconditional,
    help: ArgumentHelp("Only these bytes: 3..7 excludes byte 7; -10.. is the last ten.", valueName: "range"))
  var range: BlockRange?

  @OptionGroup var drive: DriveOptions

  @Argument(help: "The file.")
  var path: String?

  func run() throws {
    let open = try OpenDrive(reading: drive, peers, at: version.version)
    open.model?.warnIfUnpinned()
    let file = try open.file(open.path(path, drive.drive))
    guard let content = try file.content else { return }
    func fetch() throws { if let failure = try LargeFiles([file], of: open).fetch().failure { throw failure } }
    var part = UInt64(0)..<UInt64.max
    if let range {
      if file.entry.blob?.isBlockMap == true { try open.fetch(0..<1, of: file) }
      let byteCount = try content.byteCount()
      guard let bytes = range.resolve(length: byteCount) else {
        throw ToolError(
          .negative, "\(file.path) has \(counted(byteCount, "byte")), and no byte \(range.defaultValueDescription)")
      }
      part = bytes
      try open.fetch(part, of: file)
      try open.version?.checkTree(of: open)
    } else {
      if try open.hasPeers && !content.isStored() { try fetch() }
      try open.version?.check([file], of: open)
    }
    let output = Output.standard()
    do {
      var reader = try open.reader(of: content, part)
      func write() throws { while let block = try reader.next() { try output.writeData(block) } }
      do { try write() } catch is LogError where open.hasPeers && (try? content.isStored()) == true {
        try open.forgetDamage(in: file)
        try fetch()
        try write()
      }
    } catch is LogError {
      try output.flush()
      try open.warnOfLostFiles()
      throw DriveError.contentMissing(file.path)
    }
    try output.flush()
  }
}
