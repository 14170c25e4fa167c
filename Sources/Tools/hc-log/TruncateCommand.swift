import ArgumentParser
import Corestore
import Hypercore
import JSON
import RegistryToolKit
import StoreToolKit
import ToolKit

struct TruncateCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "truncate", abstract: "Drop the last blocks of a log, and sign the shorter log as a new fork.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(name: [.customShort("n"), .customLong("dry-run")], help: "Say what would be dropped, and change nothing.")
  var dryRun = false

  @OptionGroup var confirmation: Confirmation

  @Argument(help: "The log: its name or key.")
  var log: LogReference

  @Argument(help: "How many blocks to keep.")
  var length: UInt64

  func run() throws {
    let store = try location.open()
    let target = try log.findToChange(in: store, at: location)
    if length < target.length {
      try Pins(of: target, in: store, directory: location.resolve().path).check(deleting: length..<target.length)
    }
    let shown = try !dryRun && confirmation.isNeeded ? store.read { target.length } : nil
    if let shown, length < shown {
      try confirmation.ask("drop \(shown - length) of \(counted(shown, "block")) of \(log.text), here and at all peers")
    }
    let (before, fork) = try store.write(unless: dryRun) {
      let before = target.length
      guard before == shown ?? before else {
        throw ToolError(
          .temporary, "the log \(log.text) changed while this command was running, so nothing was deleted",
          hint: "try again")
      }
      guard length <= before else {
        throw ToolError(
          .usage, "cannot keep \(counted(length, "block")), because the log \(log.text) has only \(before)")
      }
      if !dryRun, length < before { try target.truncate(to: length) }
      return (before, length < before && dryRun ? target.fork + 1 : target.fork)
    }
    let output = Output.standard()
    if options.json {
      try output.line([
        "key": .string(options.text(target.key)), "length": .integer(Int64(length)), "fork": .integer(Int64(fork)),
        "dropped": .integer(Int64(before - length)), "dryRun": .bool(dryRun),
      ])
    } else {
      try output.line(
        "\(dryRun ? "would drop" : "dropped") \(before - length) of \(counted(before, "block")): "
          + "length \(length), fork \(fork)")
    }
    try output.flush()
    if length == 0, before > 0 {
      Messages.hint(
        "peers cannot verify a truncation to length 0, so they keep their old "
          + "copies of the log until you append a new block")
    }
  }
}
