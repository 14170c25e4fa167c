import ArgumentParser
import Hyperdrive
import JSON
import ToolKit

struct ImportCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import", abstract: "Copy a folder into a drive, in one change; only what differs is stored.")

  @OptionGroup var options: OutputOptions

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Say what would change, and change nothing.")
  var dryRun = false

  @Flag(name: .customLong("delete"), help: "Remove files from the drive that the folder does not have.")
  var deletes = false

  @Flag(
    name: .customLong("in-place"),
    help: "Read and serve files from 64 MiB on where they are, without a copy in the store.")
  var inPlace = false

  @OptionGroup var choice: FileChoice

  @Argument(help: "The folder.", completion: .directory)
  var folder: String

  @OptionGroup var drive: DriveOptions

  func run() throws {
    try FolderSource.check(folder)
    if inPlace, drive.encryptionKey != nil { throw ToolError.encryptedInPlace }
    let open = try dryRun ? OpenDrive(reading: drive) : OpenDrive(writing: drive)
    let table = StampTable(open.drive)
    var progress = Progress("imported", unit: .bytes)
    let source = try FolderSource(folder, choice, table, leavesFiles: inPlace)
    var mirror = MirrorOptions()
    mirror.removes = deletes
    mirror.fitsDisks = true
    mirror.isOneChange = true
    mirror.isDryRun = dryRun
    mirror.leavesFiles = inPlace
    let output = Output.standard()
    try withoutActuallyEscaping({ progress.advance(by: UInt64($0)) }) { onRead in
      source.onRead = onRead
      defer { source.onRead = { _ in } }
      try open.drive.mirror(source, mirror) { try output.write($0, options) }
    }
    try output.flush()
    warn(of: source.outwardLinks)
    guard !dryRun else { return }
    try table.note(source.stamps)
    if !options.json { Messages.note("version \(open.drive.version)") }
  }

  private func warn(of links: [DrivePath]) {
    guard let first = links.min() else { return }
    let subject =
      links.count == 1 ? "the link \(first) leads" : "\(first) and \(counted(links.count - 1, "more link")) lead"
    Messages.warning("\(subject) out of the drive: readers will not get these contents")
    Messages.hint("--dereference imports the files that links lead to")
  }
}

extension MirrorStep.Kind {
  /// How people read the change.
  var sign: String {
    switch self {
    case .add: "+"
    case .change: "~"
    case .remove: "-"
    }
  }
}

extension Output {
  /// Prints a change: `+` for a new file, `~` for a changed one, `-` for a removed one.
  func write(_ step: MirrorStep, _ options: OutputOptions) throws {
    guard options.json else {
      return try line("\(step.kind.sign) \(SafeText.line("\(step.path)"))")
    }
    try line([
      "change": .string(step.kind.rawValue), "path": .string("\(step.path)"),
      "added": .integer(Int64(step.addedByteCount)), "removed": .integer(Int64(step.removedByteCount)),
    ])
  }
}
