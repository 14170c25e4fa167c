import ArgumentParser
import Corestore
import Hypercore
import JSON
import StoreToolKit
import ToolKit

struct VerifyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "verify", abstract: "Check logs for damage: their blocks, hashes and signatures.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Argument(help: "The logs: names or keys (default: all logs of the store).")
  var log: [LogReference] = []

  func run() throws {
    let store = try location.open(isReadOnly: true)
    let output = Output.standard()
    let names = try LogNames(store)
    let logs =
      try log.isEmpty ? store.cores() : log.map { try $0.orMember(at: location) { try $0.findRecord(in: store) } }
    var bad: [String] = []
    var forked = 0
    var progress = Progress("verified", total: try logs.reduce(0) { try $0 + store.length(of: $1) })
    for log in logs {
      let check = try LogCheck(log, in: store) { progress.advance(by: $0) }
      let name = names[log.key] ?? options.text(log.key)
      if !check.problems.isEmpty { bad.append(name) }
      if log.isFrozen { forked += 1 }
      for file in try store.lostFiles(of: log.key) where file.condition != .damaged {
        if let problem = file.problem { Messages.warning("\(name): \(problem)") }
      }
      if options.json {
        try output.line(.object(object(log, name: names[log.key], check)))
      } else {
        for problem in check.problems.prefix(10) { Messages.error("\(name): \(problem.text)") }
        if check.problems.count > 10 {
          Messages.error("\(name): more problems were found; only the first 10 are shown")
        }
        if log.isFrozen {
          Messages.error(
            "\(name): the log is frozen (it accepts no more blocks), because "
              + "its writer has signed two conflicting histories")
        }
      }
    }
    try output.flush()
    guard !bad.isEmpty || forked > 0 else { return }
    guard !bad.isEmpty else {
      throw ToolError(
        .integrity,
        "\(forked) of \(counted(logs.count, "log")) \(forked == 1 ? "has" : "have") two conflicting histories",
        hint: "the log was written from two copies of its writer's store, which need not be this store. If that "
          + "writer is a node and other members have the data, give that node an empty store, then run "
          + "`registry-admin rotate` at another member to replace the node's old key")
    }
    throw ToolError(
      .integrity, "\(bad.count) of \(counted(logs.count, "log")) \(bad.count == 1 ? "is" : "are") damaged",
      hints: try Remedy(location).hints(for: bad))
  }

  private func object(_ log: CoreRecord, name: String?, _ check: LogCheck) -> JSONObject {
    var object = JSONObject()
    if let name { object["name"] = .string(name) }
    object["key"] = .string(options.text(log.key))
    object["ok"] = .bool(check.problems.isEmpty)
    object["frozen"] = .bool(log.isFrozen)
    object["length"] = .integer(Int64(clamping: check.length))
    object["blocks"] = .integer(Int64(check.blocks))
    object["problems"] = .array(
      check.problems.map { problem in
        var entry = JSONObject()
        if let block = problem.block { entry["block"] = .integer(Int64(clamping: block)) }
        entry["text"] = .string(problem.text)
        return .object(entry)
      })
    return object
  }
}
