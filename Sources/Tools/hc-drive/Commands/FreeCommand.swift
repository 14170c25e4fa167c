import ArgumentParser
import Corestore
import Hypercore
import Hyperdrive
import JSON
import Models
import RegistryToolKit
import ToolKit

struct FreeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "free", abstract: "Free disk space by deleting the files that only a drive's earlier versions use.")

  @OptionGroup var options: OutputOptions

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Say how much would be deleted, and delete nothing.")
  var dryRun = false

  @Flag(
    name: .customLong("all"),
    help: "Also delete this store's copy of the newest version's files. They can be fetched from peers again.")
  var all = false

  @OptionGroup var confirmation: Confirmation
  @OptionGroup var drive: DriveOptions

  func run() throws {
    let directory = try drive.location.resolve().path
    let room = Room(store: directory)
    if !dryRun { room.useReserve() }
    let open = try OpenDrive(reading: drive, isChanging: !dryRun, ignoresPin: true)
    let log = try open.drive.contents()
    if all, open.drive.isOwn, !dryRun {
      throw ToolError(
        .refused, "cannot use --all, because this store owns the drive and may hold the only copy of its contents",
        hint: "remove unneeded files with \(here: "hc-drive rm"), then run this command without --all")
    }
    // No version lists the blocks of a running import yet.
    let locks =
      try dryRun
      ? nil
      : (
        LogLock(waitingFor: log.key, in: directory, onWait: Waiting.forDrive),
        StoreLock(writing: directory, onWait: Waiting.forStore)
      )
    defer { withExtendedLifetime(locks) {} }
    // Files outside of the store stay as they are.
    let outside = try log.filedBlocks().filter { !$0.file.isOwned }.map(\.blocks)
    let pins = try Pins(of: log, in: open.store, directory: directory)
    let pinned = try pins.blocks()
    let unused =
      try all && outside.isEmpty
      ? [] : (open.drive.unusedBlocks().gaps(upTo: log.length) + pinned).gaps(upTo: log.length)
    let stored = (outside + pinned + (all ? [] : unused.gaps(upTo: log.length))).gaps(upTo: log.length)
    let (count, size) = try open.store.read { try Self.measure(stored, of: log) }
    let amount = "\(counted(count, "block")), \(sizeText(size))"
    if !dryRun {
      let victims = all ? "the files of all versions" : "files of earlier versions"
      if count > 0 { try confirmation.ask("delete \(victims) from this store (\(amount))") }
      try free(stored + unused, of: log, in: open.store)
      room.makeReserve()
    }
    if !pinned.isEmpty {
      Messages.note("keeping the files that belong to \(counted(pins.versions.count, "published model version"))")
    }
    let output = Output.standard()
    if options.json {
      try output.line(["blocks": .integer(Int64(count)), "size": .integer(Int64(size))])
    } else {
      try output.line("\(dryRun ? "would delete" : "deleted") \(amount)")
    }
    try output.flush()
  }

  private static func measure(_ ranges: [Range<UInt64>], of log: Hypercore) throws -> (count: Int, size: UInt64) {
    var (count, size) = (0, UInt64(0))
    for var range in ranges {
      while case let found = try log.storedBlockIndexes(in: range, limit: 4096), let last = found.last {
        count += found.count
        for index in found { size += try log.treeNode(at: 2 * index)?.size ?? 0 }
        range = last + 1..<range.upperBound
      }
    }
    return (count, size)
  }

  private func free(_ ranges: [Range<UInt64>], of log: Hypercore, in store: Corestore) throws {
    let parts = FileFolder.partPrefix(log)
    try store.removeUnusedFiles { $0.hasPrefix(FileFolder.copyPrefix) || $0.hasPrefix(parts) }
    let files = Set(try ranges.flatMap { try store.places(of: $0, in: log) }.filter(\.file.isOwned).map(\.file.path))
    if try !store.free(ranges, of: log) {
      Messages.warning(
        "some disk space was not freed: either the deleted data is still being read, or the "
          + "file system cannot release it. The store will reuse that space"
      )
    }
    // This reports a file that cannot be deleted.
    try store.removeUnusedFiles { $0.hasPrefix(parts) }
    let shared = try files.intersection(store.pathsOfFiles()).reduce(0) { $0 + Room.taken(by: $1) }
    if shared > 0 {
      Messages.note(
        "\(sizeText(shared)) could not be freed, because other files in the store use the same data on the disk")
    }
  }
}
