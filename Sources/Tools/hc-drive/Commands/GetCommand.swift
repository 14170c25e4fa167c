import ArgumentParser
import Hyperdrive
import JSON
import ToolKit

struct GetCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "get", abstract: "Write the files of a drive into a folder. A cut download continues where it stopped."
  )

  @OptionGroup var options: OutputOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Say what would change, and change nothing.")
  var dryRun = false

  @Flag(name: .customLong("delete"), help: "Remove files from the folder that the drive does not have.")
  var deletes = false

  @Flag(
    name: .customLong("in-place"), help: "Keep files from 64 MiB on only in the folder, without a copy in the store.")
  var inPlace = false

  @Option(
    name: .shortAndLong, help: ArgumentHelp("The folder (default: .).", valueName: "folder"), completion: .directory)
  var output: String?

  @OptionGroup var confirmation: Confirmation
  @OptionGroup var drive: DriveOptions

  @Argument(help: "The file or folder to get (default: all).")
  var path: String?

  func validate() throws {
    if deletes, output == nil { throw ValidationError("--delete needs --output, the folder in which to remove files") }
  }

  func run() throws {
    let isLeaving = inPlace && !dryRun
    let open = try OpenDrive(reading: drive, peers, at: version.version, isChanging: isLeaving)
    if isLeaving { try checkInPlace(open) }
    let place = try open.path(path, drive.drive)
    var files = try open.drive.files(in: place).collect()
    if place != .root, let file = try open.drive.file(place) { files.append(file) }
    guard !files.isEmpty || place == .root else {
      throw ToolError(.negative, "the drive has no file or folder \(place)")
    }
    let target = try FolderTarget(output ?? ".", creating: !dryRun)
    let largeFiles = try isLeaving ? LargeFiles(files, of: open, in: target, output ?? ".") : nil
    var failure: ToolError?
    // Files that are complete are written even if others are not.
    do { if !dryRun { try open.fetch(files) { largeFiles?.contains($0) != true } } } catch let error as ToolError
      where error.status == .negative || error.status == .temporary
    {
      failure = error
    }
    let missing = try files.filter { try $0.content?.isStored() == false }
    let data = Output.standard()
    if deletes {
      guard dryRun || missing.isEmpty else { throw Self.shortage(missing, of: files, after: failure) }
      let known = Set(try open.drive.files().collect().map(\.path))
      let others = try target.files().filter { !known.contains($0) && (place == .root || $0.isBelow(place)) }
      if !dryRun, let first = others.first {
        let more = others.count > 1 ? " and \(counted(others.count - 1, "other file"))" : ""
        try confirmation.ask("delete \(first)\(more) from \(output ?? ".")")
      }
      for path in others {
        if !dryRun { try target.remove(path) }
        try data.write(.init(kind: .remove, path: path, removedByteCount: 0, addedByteCount: 0), options)
      }
    }
    var writer = FileWriter(
      target: target, largeFiles: largeFiles, isDryRun: dryRun,
      total: try files.reduce(0) { try $0 + $1.knownByteCount() })
    let incomplete = Set(missing.map(\.path))
    for file in files where dryRun || !incomplete.contains(file.path) {
      if let step = try writer.write(file) { try data.write(step, options) }
    }
    try data.flush()
    if !dryRun, !missing.isEmpty {
      try open.warnOfLostFiles()
      throw Self.shortage(missing, of: files, after: failure)
    }
    if let first = writer.failures.first {
      throw ToolError(
        .refused, "\(writer.failures.count) of \(counted(files.count, "file")) cannot be written", hints: first.hints)
    }
  }

  private func checkInPlace(_ open: OpenDrive) throws {
    if open.drive.isOwn {
      throw ToolError(
        .refused, "this store writes the drive, so others rely on its copy",
        hint: "`hc-drive import --in-place FOLDER DRIVE` makes the store use the files that the drive came from")
    }
    if drive.encryptionKey != nil { throw ToolError.encryptedInPlace }
  }

  private static func shortage(_ missing: [DriveFile], of files: [DriveFile], after failure: ToolError?) -> ToolError {
    if let failure, failure.status == .temporary { return failure }
    let verb = missing.count == 1 ? "is" : "are"
    let rest = missing.count > 1 ? " and others" : ""
    return ToolError(
      .negative,
      "\(missing.count) of \(counted(files.count, "file")) \(verb) not complete here: \(missing[0].path)\(rest)",
      hint: failure != nil
        ? "the peers do not have the rest; another --peer may" : "--peer KEY@ADDRESS fetches the rest from a peer")
  }
}
