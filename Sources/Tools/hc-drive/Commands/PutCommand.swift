import ArgumentParser
import Corestore
import Glibc
import Hyperdrive
import Models
import SystemPackage
import ToolKit

struct PutCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "put", abstract: "Write one file of a drive, from a file or standard input.")

  @Flag(name: [.customShort("x"), .customLong("executable")], help: "Mark the file as executable.")
  var isExecutable = false

  @OptionGroup var drive: DriveOptions

  @Argument(help: "The path of the file in the drive.")
  var path: String

  @Argument(help: "The file to read; - for standard input.", completion: .file())
  var file = "-"

  func run() throws {
    let open = try OpenDrive(writing: drive)
    let target = try DrivePath(path, convention: .unix)
    guard !path.contains("\\") else {
      throw ToolError(
        .usage,
        "the path \(path) must not contain a backslash, because JavaScript applications would read it as a slash")
    }
    guard try target == .root || open.drive.members(of: target).isEmpty else {
      throw ToolError(
        .refused, "cannot write the file \(target), because the drive has a folder with that name",
        hint: "give the path of a file in that folder: \(target)/NAME")
    }
    var folder = target.folder
    while folder != .root {
      guard try open.drive.file(folder) == nil else {
        throw ToolError(
          .refused, "cannot write \(target), because \(folder) in the drive is a file, not a folder",
          hint: "\(here: "hc-drive rm") removes that file")
      }
      folder = folder.folder
    }
    let reader = try file == "-" ? FileReader.standardInput() : FileReader(file)
    let contents = try open.contentStore()
    try open.drive.batch { try contents.put(reader, at: target, isExecutable: isExecutable, $0) }
    try contents.finish()
  }
}

extension ContentStore {
  /// Stores what a file or pipe has from where it stands.
  fileprivate func put(_ reader: FileReader, at path: DrivePath, isExecutable: Bool, _ batch: DriveBatch) throws {
    func put(_ taken: FileIntake.Taken, _ source: FileIntake.Source) throws {
      let blob = try admit(taken, source) { try self.blob(taken.leaves, in: $0, batch) }
      try batch.put(path, DriveEntry(isExecutable: isExecutable, blob: blob))
    }
    if reader.status.isRegular, takesFile(reader.byteCount),
      (try? reader.descriptor.seek(offset: 0, from: .current)) == 0
    {
      return try put(reader.unchanged { try intake.take(reader.source) }, reader.source)
    }
    var (first, count) = ([[UInt8]](), UInt64(0))
    while count < FileSize.ownFile, let block = try reader.next() {
      first.append(block)
      count += UInt64(block.count)
    }
    // A terminal would wait for more after the end.
    func next() throws -> [UInt8]? {
      try first.isEmpty ? count < FileSize.ownFile ? nil : reader.next() : first.removeFirst()
    }
    guard takesFile(count) else {
      try unlisted.willAppend()
      return try batch.put(path, isExecutable: isExecutable) { writer in
        while let block = try next() { try writer.write(block: block) }
      }
    }
    let name = FileFolder.copyPrefix + "input"
    // What a pipe has given cannot be told from what it gives the next time.
    unlink(folder.path(name))
    defer { unlink(folder.path(name)) }
    let part = try folder.openPart(name)
    defer { try? part.close() }
    var size: UInt64 = 0
    while let block = try next() {
      try StoreError.telling("write", folder.path(name)) { try part.writeAhead(block[...], at: size) }
      size += UInt64(block.count)
    }
    let source = FileIntake.Source(
      part, path: folder.path(name), byteCount: size, blockByteCount: FileSize.blockByteCount(size))
    try put(intake.take(source, part: name), source)
  }
}
