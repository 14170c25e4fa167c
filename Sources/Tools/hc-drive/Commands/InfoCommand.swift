import ArgumentParser
import Corestore
import Hypercore
import Hyperdrive
import JSON
import ToolKit

struct InfoCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "info", abstract: "Show the key, the version and the size of a drive.")

  @OptionGroup var options: OutputOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var drive: DriveOptions

  func run() throws {
    let open = try OpenDrive(reading: drive, peers, at: version.version)
    var (files, count, size, stored) = (try open.drive.files(), 0, UInt64(0), 0)
    while let file = try files.next() {
      count += 1
      guard let content = try file.content else {
        stored += 1
        continue
      }
      // The size of a file in pieces is known when their list is stored.
      size += (try? content.byteCount()) ?? 0
      if try content.isStored() { stored += 1 }
    }
    let contents = try open.drive.contents()
    let outside = try open.drive.needed(open.store.outsideFiles(of: contents.key))
    let outsideSize = outside.reduce(0) { $0 + $1.byteCount }
    let output = Output.standard()
    if options.json {
      try output.line([
        "key": .string(options.text(open.drive.key)), "contentKey": .string(options.text(contents.key)),
        "version": .integer(Int64(open.drive.version)), "files": .integer(Int64(count)),
        "size": .integer(Int64(size)), "storedFiles": .integer(Int64(stored)),
        "inPlace": .integer(Int64(outsideSize)), "writable": .bool(open.drive.isOwn),
      ])
    } else {
      var table = Table()
      table.add("key", options.text(open.drive.key))
      table.add("link", "pear://\(options.text(open.drive.key))")
      table.add("version", "\(open.drive.version)")
      table.add("files", stored == count ? "\(count)" : "\(count), \(stored) of them stored here")
      table.add("size", sizeText(size))
      if !outside.isEmpty {
        table.add(
          "in place", "\(sizeText(outsideSize)) in \(counted(outside.count, "file")) outside of the store")
      }
      table.add("contents", "\(options.text(contents.key)), \(counted(contents.length, "block"))")
      try table.write(to: output)
    }
    try output.flush()
    try open.warnOfLostFiles()
  }
}
