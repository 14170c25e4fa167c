import ArgumentParser
import Corestore
import Hypercore
import Hyperdrive
import JSON
import StoreToolKit
import ToolKit

struct FreeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "free", abstract: "Delete contents from this store that only earlier versions of a drive need.")

  @OptionGroup var options: OutputOptions

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Say how much would be deleted, and delete nothing.")
  var dryRun = false

  @Flag(name: .customLong("all"), help: "Delete the contents of the newest version, too. Peers can send them again.")
  var all = false

  @OptionGroup var confirmation: Confirmation
  @OptionGroup var drive: DriveOptions

  func run() throws {
    let open = try OpenDrive(reading: drive)
    let store = try drive.location.open(isReadOnly: dryRun)
    let contents = try open.drive.contents()
    if all, open.drive.isOwn, !dryRun {
      throw ToolError(
        .refused, "this store writes the drive, and may have the only copy of its contents",
        hint: "`hc-drive rm` and `free` without --all delete what is not needed")
    }
    let log = try store.get(key: contents.key, isReadOnly: dryRun)
    // Files outside of the store stay as they are.
    let outside = try log.filedBlocks().map(\.blocks)
    let unused = try all && outside.isEmpty ? [] : open.drive.unusedBlocks()
    let stored = all ? outside.gaps(upTo: log.length) : unused
    var (count, size) = (0, UInt64(0))
    for range in stored {
      for index in range where !outside.contains(where: { $0.contains(index) }) {
        guard let block = try log.storedBlock(index) else { continue }
        count += 1
        size += UInt64(block.count)
      }
    }
    let amount = "\(counted(count, "block")), \(SizeArgument.text(size))"
    if !dryRun {
      let victims = all ? "the files of all versions" : "files of earlier versions"
      if count > 0 { try confirmation.ask("delete \(victims) from this store (\(amount))") }
      for range in stored + unused { try log.clear(range) }
    }
    let output = Output.standard()
    if options.json {
      try output.line(["blocks": .integer(Int64(count)), "size": .integer(Int64(size))])
    } else {
      try output.line("\(dryRun ? "would delete" : "deleted") \(amount)")
    }
    try output.flush()
  }
}
