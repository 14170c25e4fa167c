import ArgumentParser
import Corestore
import Hypercore
import JSON
import RegistryToolKit
import StoreToolKit
import ToolKit

struct ClearCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "clear", abstract: "Delete blocks of a log from this store, keeping its length and hashes.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Say what would be deleted, and change nothing.")
  var dryRun = false

  @Flag(help: "Delete only damaged blocks, in the given log or all logs, and repair hashes where possible.")
  var damaged = false

  @OptionGroup var confirmation: Confirmation

  @Argument(help: "The log: its name or key.")
  var log: LogReference?

  @Argument(
    help: ArgumentHelp(
      "The blocks to delete: a range (3..7, 3.., ..7), one block number, or .. for all.", valueName: "range"))
  var range: BlockRange?

  func validate() throws {
    if damaged {
      if range != nil {
        throw ValidationError("--damaged finds the damaged blocks itself, so it cannot be combined with a range")
      }
    } else if log == nil || range == nil {
      throw ValidationError("Missing expected argument '<\(log == nil ? "log" : "range")>'")
    }
  }

  func run() throws {
    let room = Room(store: try location.resolve().path)
    if !dryRun { room.useReserve() }
    let store = try location.open()
    guard let log, let range else {
      return try DamageRemoval(store: store, location: location, options: options, isDryRun: dryRun).run(log)
    }
    let target = try log.findToChange(in: store, at: location, writing: false)
    // The range is fixed before the question, so that blocks that are appended meanwhile stay.
    let (blocks, count) = try store.read {
      let length = target.length
      guard let blocks = range.resolve(length: length) else {
        throw ToolError(
          .negative, "the requested blocks are outside the log \(log.text), which has \(counted(length, "block"))")
      }
      return (blocks, try target.storedBlockCount(in: blocks))
    }
    try Pins(of: target, in: store, directory: location.resolve().path).check(deleting: blocks)
    if !dryRun {
      if count > 0 { try confirmation.ask("delete \(counted(count, "block")) of \(log.text) from this store") }
      try store.free([blocks], of: target)
    }
    let output = Output.standard()
    if options.json {
      try output.line([
        "key": .string(options.text(target.key)), "start": .integer(Int64(blocks.lowerBound)),
        "end": .integer(Int64(blocks.upperBound)), "deleted": .integer(Int64(count)), "dryRun": .bool(dryRun),
      ])
    } else {
      try output.line(
        "\(dryRun ? "would delete" : "deleted") \(counted(count, "block")) in "
          + "the range \(blocks.lowerBound)..\(blocks.upperBound)")
    }
    try output.flush()
  }
}

extension Hypercore {
  fileprivate func storedBlockCount(in range: Range<UInt64>) throws -> UInt64 {
    var count: UInt64 = 0
    var start = range.lowerBound & ~63
    while start < range.upperBound {
      let words = Int(min(range.upperBound - start + 63, 1 << 20) / 64)
      for (offset, word) in try storedBlockWords(from: start, wordCount: words).enumerated() {
        let first = start + 64 * UInt64(offset)
        var word = word
        if first < range.lowerBound { word &= ~0 << (range.lowerBound - first) }
        if range.upperBound - first < 64 { word &= ~(~0 << (range.upperBound - first)) }
        count += UInt64(word.nonzeroBitCount)
      }
      start += 64 * UInt64(words)
    }
    return count
  }
}
