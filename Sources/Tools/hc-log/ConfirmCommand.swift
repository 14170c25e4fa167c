import ArgumentParser
import Corestore
import Hypercore
import JSON
import StoreToolKit
import ToolKit

struct ConfirmCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "confirm", abstract: "Allow writes to a restored log, by declaring that no peer has newer blocks."
  )

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("all"), help: "Allow writes to all logs of the store, including logs that you create later.")
  var all = false

  @Argument(help: "The logs to confirm, by name or key. Without any, list the logs that need confirmation.")
  var log: [LogReference] = []

  func validate() throws {
    if all, !log.isEmpty { throw ValidationError("--all cannot be combined with the names of logs") }
  }

  func run() throws {
    // Also for the list: only a store that is opened for writing looks for lost writes.
    let store = try location.open()
    let isConfirming = all || !log.isEmpty
    let logs = try store.write {
      let logs =
        try log.isEmpty
        ? WriteGuard(store).ownLogs().filter(store.isInDoubt) : log.map { try $0.find(in: store) }
      guard logs.allSatisfy({ $0.keyPair != nil }) else { throw SessionError.notWritable }
      if all { try store.endDoubt() } else if isConfirming { try logs.forEach(store.endDoubt) }
      return logs
    }
    let (names, output) = (try LogNames(store), Output.standard())
    for log in logs {
      if options.json {
        var object = JSONObject([])
        object["name"] = names[log.key].map { .string($0) }
        object["key"] = .string(options.text(log.key))
        object["length"] = .integer(Int64(log.length))
        object["confirmed"] = .bool(isConfirming)
        try output.line(.object(object))
      } else {
        let name = SafeText.line(names[log.key] ?? options.text(log.key))
        try output.line(
          "\(name) \(isConfirming ? "is confirmed" : "needs confirmation") at "
            + "a length of \(counted(log.length, "block"))")
      }
    }
    try output.flush()
  }
}
