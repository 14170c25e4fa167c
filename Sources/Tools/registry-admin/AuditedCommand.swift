import ArgumentParser
import Glibc
import JSON
import RegistryCalls
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

/// A command that changes the registry by writing to the store itself, so that it must tell the node's audit log.
protocol AuditedCommand: ParsableCommand {
  var location: StoreLocation { get }
  /// Whether this run changes nothing.
  var isDryRun: Bool { get }
  func perform() throws
}

extension AuditedCommand {
  func run() throws { try performAudited() }

  func performAudited() throws {
    guard !isDryRun, let directory = try? location.resolve().path else { return try perform() }
    // The change may hold even if the command is killed.
    if !line("STARTED").leave(in: directory) {
      Messages.warning("this command will not be recorded in the node's audit log")
    }
    var result = "FAILED"
    defer { line(result).leave(in: directory) }
    if NodeLock.holder(directory: directory) != nil, let store = try? location.openNode(isReadOnly: true) {
      LogState.awaitConfirmation(in: store)
    }
    try perform()
    result = "OK"
  }

  private func line(_ result: String) -> AuditLine {
    var line = AuditLine(Grant(.admin, name: "store"), key: nil, "registry-admin", result: result)
    // Only a token of `invite` is that long.
    let words = CommandLine.arguments.dropFirst().map { $0.utf8.count > 100 && !$0.contains("/") ? "…" : $0 }
    line.object["request"] = .array(words.map { .string($0) })
    line.object["uid"] = .integer(Int64(getuid()))
    // Only for root is that the word of sudo.
    if getuid() == 0, let user = getenv("SUDO_USER") { line.object["sudoUser"] = .string(String(cString: user)) }
    return line
  }
}
