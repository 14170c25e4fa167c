import ArgumentParser
import HubProtocol
import Hyperdrive
import JSON
import ToolKit

struct ImportCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import", abstract: "Copy a folder into a drive, in one change; only what differs is stored.")

  @OptionGroup var options: OutputOptions

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Say what would change, and change nothing.")
  var dryRun = false

  @Flag(name: .customLong("delete"), help: "Remove the drive's files that are not in the folder.")
  var deletes = false

  @Flag(name: .customLong("allow-empty"), help: "Let --delete remove all files even if the folder is empty.")
  var allowsEmpty = false

  @Flag(
    name: .customLong("in-place"),
    help: "Do not copy files of 64 MiB or more into the store; read and serve them from the folder instead.")
  var inPlace = false

  @Flag(
    name: [.customShort("L"), .customLong("dereference")],
    help: "Follow symbolic links, and import the files that they point to.")
  var followsLinks = false

  @OptionGroup var choice: FileChoice

  @Argument(help: "The folder to copy into the drive.", completion: .directory)
  var folder: String

  @OptionGroup var drive: DriveOptions

  func run() throws {
    try FolderSource.check(folder)
    if inPlace, drive.encryptionKey != nil { throw ToolError.encryptedInPlace }
    let open = try dryRun ? OpenDrive(reading: drive) : OpenDrive(writing: drive)
    let exclusions = Exclusions(choice, in: folder)
    let source = try FolderSource(folder, exclusions, nil, StampTable(open.drive), followsLinks: followsLinks)
    exclusions.tell("leaving out")
    if deletes, !allowsEmpty, source.files.isEmpty, try !open.drive.members().isEmpty {
      throw ToolError(
        .refused, "\(folder) has no files, so --delete would remove all files of the drive",
        hint: "check that the folder's disk is mounted, or pass --allow-empty to remove all files anyway")
    }
    try refuseSecrets(in: source, exclusions, open.drive)
    let job = FolderImport(
      source: source, open: open, contents: try dryRun ? nil : open.contentStore(),
      inPlace: try inPlace && open.allowsInPlace(drive.location))
    let steps = try job.run(deletes: deletes)
    let output = Output.standard()
    for step in steps { try output.write(step, options) }
    try output.flush()
    if let first = source.vanished.min() {
      let more = source.vanished.count > 1 ? " and \(source.vanished.count - 1) more" : ""
      Messages.warning("\(folder)\(first)\(more) vanished during the import")
    }
    warn(of: source.outwardLinks)
    guard !dryRun else { return }
    if !options.json { Messages.note("version \(open.drive.version)") }
    try job.finish()
  }

  /// A drive may be a backup, which needs the secrets, or a download, which must not have them. Only the user knows.
  private func refuseSecrets(in source: FolderSource, _ exclusions: Exclusions, _ target: Drive) throws {
    guard drive.encryptionKey == nil else { return }
    let secrets = try source.files.keys.filter {
      try KnownSecret.isName($0.names) && exclusions.inclusion(of: $0.names, isFolder: false) != .byName
        && target.file($0) == nil
    }
    guard let first = secrets.min() else { return }
    throw ToolError(
      .refused, "nothing was imported, because every reader of the drive would get these secrets: \(secrets.listed())",
      hint:
        "decide for each with an option: --include \(first.pattern) imports it, and --exclude \(first.pattern) leaves it out"
    )
  }

  private func warn(of links: [DrivePath]) {
    guard let first = links.min() else { return }
    let subject =
      links.count == 1 ? "the link \(first) points" : "\(first) and \(counted(links.count - 1, "more link")) point"
    Messages.warning("\(subject) outside the drive, so readers will not get the linked contents")
    Messages.hint("pass --dereference to import the files that the links point to")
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
