import ArgumentParser
import Corestore
import Hypercore
import Hyperdrive
import ToolKit

struct GetCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "get", abstract: "Download a model or drive into a folder, or resume such a download."
  )

  @OptionGroup var options: OutputOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Say what would change, and change nothing.")
  var dryRun = false

  @Flag(name: .customLong("delete"), help: "Remove the folder's files that are not in the drive.")
  var deletes = false

  @Flag(name: .customLong("allow-empty"), help: "Let --delete remove all files even if the drive is empty.")
  var allowsEmpty = false

  @Flag(
    name: .customLong("in-place"),
    help: "Write large files (64 MiB or more) only to the folder, and keep no second copy in the store."
  )
  var inPlace = false

  @Option(
    name: .shortAndLong,
    help: ArgumentHelp("The folder to download into (default: the current folder).", valueName: "folder"),
    completion: .directory)
  var output: String?

  @OptionGroup var choice: FileChoice
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var drive: DriveOptions

  @Argument(help: "The file or folder to get (default: all).")
  var path: String?

  func validate() throws {
    if deletes, output == nil {
      throw ValidationError("--delete requires --output, to specify the folder from which files are removed")
    }
  }

  private var folder: String { output ?? "." }

  func run() throws {
    let open = try openDrive()
    open.model?.warn()
    let place = try open.path(path, drive.drive)
    var files = try open.drive.files(in: place).collect()
    if place != .root, let file = try open.drive.file(place) { files.append(file) }
    guard !files.isEmpty || place == .root else {
      throw ToolError(.negative, "the drive has no file or folder \(place)")
    }
    let target = try FolderTarget(folder, isChanging: !dryRun, deletes: deletes)
    let exclusions = Exclusions(choice, in: folder)
    let known = Set(files.map(\.path))
    files.removeAll(where: exclusions.excludes)
    // Publishing leaves a folder's secrets out of the model, so the folder may have their only copy.
    let leftOut = open.version == nil ? nil : LeftOutFiles(in: folder, exclusions)
    let others = try (deletes ? target.files(at: place, exclusions) : []).filter {
      !known.contains($0) && (try? leftOut?.isSecret($0)) != true
    }
    exclusions.tell("keeping")
    leftOut?.tell("keeping")
    try check(files, deleting: others, in: target)
    let data = Output.standard()
    defer { try? data.flush() }
    let writer = FileWriter(files, of: open, into: target, isDryRun: dryRun) { try data.write($0, options) }
    func delete() throws {
      for path in others {
        if !dryRun { try target.remove(path) }
        try data.write(.init(kind: .remove, path: path, removedByteCount: 0, addedByteCount: 0), options)
      }
      if !dryRun { for file in files { try target.removeEmptyFolders(at: file.path) } }
    }
    if dryRun {
      try delete()
      _ = try writer.write(files, nil)
    } else {
      let inPlace = try inPlace && open.allowsInPlace(drive.location)
      let download = FolderDownload(open: open, target: target, writer: writer, inPlace: inPlace)
      try download.run(files, deleting: deletes ? (others, delete) : nil)
    }
    try data.flush()
    if let first = writer.failures.first {
      throw ToolError(
        .refused, "\(writer.failures.count) of \(counted(files.count, "file")) cannot be written", hints: first.hints)
    }
  }

  private func openDrive() throws -> OpenDrive {
    let isLeaving = inPlace && !dryRun
    let open = try OpenDrive(reading: drive, peers, at: version.version, isChanging: isLeaving)
    if isLeaving { try checkInPlace(open) }
    guard open.store.isReadOnly, !dryRun, case let path = FullPath.resolve(folder),
      try open.drive.contents().filedBlocks().contains(where: { open.wantsCopy(of: $0.file, in: path) })
    else { return open }
    return try OpenDrive(reading: drive, peers, at: version.version, isChanging: true)
  }

  /// Refuses, or asks, before anything is changed.
  private func check(_ files: [DriveFile], deleting others: [DrivePath], in target: FolderTarget) throws {
    if files.isEmpty, !others.isEmpty, !allowsEmpty {
      throw ToolError(
        .refused, "the drive has no files to get, so --delete would remove all files of \(folder)",
        hint: "check the drive and the version, or pass --allow-empty to remove all files anyway")
    }
    for path in others { try target.checkChange(of: path) }
    for file in files {
      guard let status = try target.status(of: file.path), OutputGuard.isOnlyCopy(FileIdentity(status)) else {
        continue
      }
      if try !target.has(file) { try target.checkChange(of: file.path) }
    }
    guard !dryRun, let first = others.first else { return }
    let more = others.count > 1 ? " and \(counted(others.count - 1, "other file"))" : ""
    try confirmation.ask("delete \(first)\(more) from \(folder)")
  }

  private func checkInPlace(_ open: OpenDrive) throws {
    if open.drive.isOwn, open.version == nil {
      throw ToolError(
        .refused, "cannot use --in-place, because this store owns the drive and peers rely on the store's copy",
        hint:
          "to avoid a second copy, run "
          + "\(here: "hc-drive import --in-place FOLDER DRIVE"), which makes the store read large files from "
          + "FOLDER")
    }
    if drive.encryptionKey != nil { throw ToolError.encryptedInPlace }
  }
}
