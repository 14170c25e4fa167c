import ArgumentParser
import Corestore
import Hypercore
import JSON
import StoreToolKit
import ToolKit

struct CreateCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create", abstract: "Create a writable log, and print its key.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(
    name: .customLong("force"),
    help: """
      Create the log even if the store has lost its file store.db. The new log gets the same key as any lost \
      log with the same name, so use this only if no peer has blocks of that log that this store lacks.
      """
  )
  var isForced = false

  @Flag(
    name: .customLong("if-missing"),
    help: "If a writable log with this name already exists, print its key instead of failing.")
  var ifMissing = false

  @Argument(help: "The name of the log in this store.")
  var name: LogReference

  func run() throws {
    if name.key != nil {
      throw ToolError(
        .usage, "a new log needs a name, but \(name.text) has the form of a key",
        hint: "choose a name that does not look like a key")
    }
    let store = try location.open(create: true)
    let (folder, last) = name.name(in: store)
    let log = try store.write {
      if let known = try name.existing(in: store) {
        if ifMissing, known.keyPair != nil { return known }
        throw ToolError(
          .refused, "a log named \(name.text) already exists",
          hint: "\(here: "hc-log info \(SafeText.word(name.text))") shows it")
      }
      return try isForced ? folder.get(unwritten: last) : folder.get(name: last)
    }
    let output = Output.standard()
    if options.json {
      try output.line(["name": .string(name.text), "key": .string(options.text(log.key))])
    } else {
      try output.line(options.text(log.key))
    }
    try output.flush()
  }
}
