import ArgumentParser
import Hypercore
import Hyperdrive
import JSON
import StoreToolKit
import ToolKit

struct ListCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ls", abstract: "List the files of a model or drive, or the drives in the store.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions

  @Option(
    name: .customLong("encryption-key"),
    help: ArgumentHelp("Read an encrypted drive with the key in this file.", valueName: "file"), completion: .file())
  var encryptionKey: EncryptionKeyArgument?

  @Flag(name: [.customShort("R"), .customLong("recursive")], help: "List the files in all folders.")
  var recursive = false

  @Flag(name: [.customShort("l"), .customLong("long")], help: "Show file sizes and link targets.")
  var long = false

  @Argument(help: "The drive (default: list the drives of the store).")
  var drive: DriveReference?

  @Argument(help: "The folder or file (default: everything).")
  var path: String?

  func run() throws {
    guard let drive else { return try listDrives() }
    var opening = DriveOptions()
    (opening.location, opening.encryptionKey, opening.drive) = (location, encryptionKey, drive)
    let open = try OpenDrive(reading: opening, peers, at: version.version)
    let folder = try open.path(path, drive)
    let output = Output.standard()
    var table = Table(columns: [.left, .right, .left])
    var count = 0
    func show(_ name: String, _ file: DriveFile?) throws {
      count += 1
      if options.json { return try output.line(json(name, file)) }
      guard long else { return try output.line(SafeText.line(name)) }
      let size = try file?.content.map { sizeText(try $0.byteCount()) } ?? "-"
      let link = file?.entry.link.map { " -> " + $0 } ?? ""
      table.add(file?.entry.isExecutable == true ? "x" : "-", size, SafeText.line(name + link))
    }
    if folder != .root, let file = try open.drive.file(folder) { try show("\(folder)", file) }
    if recursive {
      var files = try open.drive.files(in: folder)
      while let file = try files.next() { try show("\(file.path)", file) }
    } else {
      for member in try open.drive.members(of: folder) {
        let name = String(decoding: member.name, as: UTF8.self)
        if let file = member.file { try show(name, file) }
        if member.isFolder { try show(name + "/", nil) }
      }
    }
    try table.write(to: output)
    try output.flush()
    guard count > 0 || folder == .root else { throw ToolError(.negative, "the drive has no file or folder \(folder)") }
  }

  private func json(_ name: String, _ file: DriveFile?) throws -> JSON {
    var object = JSONObject()
    object["name"] = .string(name)
    guard let file else { return .object(object) }
    object["path"] = .string("\(file.path)")
    object["size"] = try file.content.map { .integer(Int64(try $0.byteCount())) } ?? .null
    object["executable"] = .bool(file.entry.isExecutable)
    object["link"] = file.entry.link.map { .string($0) } ?? .null
    object["metadata"] = file.entry.metadata
    return .object(object)
  }

  private func listDrives() throws {
    let store = try location.openDrives()
    let output = Output.standard()
    var table = Table(layout: [.init("NAME", isCut: true), .init("KEY"), .init("VERSION", .right)])
    for (name, log) in try store.drives() {
      let version = max(1, log.length)
      guard options.json else {
        table.add(cells: ["\(name ?? "-")", .key(options.text(log.key)), "\(version)"])
        continue
      }
      var object = JSONObject()
      object["name"] = name.map { .string($0) }
      object["key"] = .string(options.text(log.key))
      object["version"] = .integer(Int64(version))
      try output.line(.object(object))
    }
    try table.write(to: output)
    try output.flush()
  }
}
