import ArgumentParser
import Autobase
import CompactEncoding
import Corestore
import JSON
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

struct ConfirmCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "confirm", abstract: "Declare that members, such as JavaScript nodes, support all kinds of writes.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("dry-run"), help: "Check everything and change nothing.")
  var isDryRun = false

  @Argument(help: "The members' local keys or names (default: list those that need confirmation).")
  var writers: [NodeArgument] = []

  func perform() throws {
    let isReading = isDryRun || writers.isEmpty
    let store = try location.openNode(isReadOnly: isReading)
    let members =
      try isReading ? store.read { try confirm(RegistryNode(store)) } : store.write { try confirm(.forTool(store)) }
    try report(members)
  }

  /// - Returns: the named members, or all members in doubt when the user named none.
  private func confirm(_ node: RegistryNode) throws -> [Fixed32] {
    guard !writers.isEmpty else { return try FeatureGate(node).doubtAboutAll()?.members.map(\.key) ?? [] }
    let members = Set(try node.members().filter { !$0.member.isRemoved }.map(\.key))
    guard let local = node.localKey, members.contains(local) else { throw AutobaseError.notWritable }
    let nodes = try KnownNodes(node, nil)
    let keys = try writers.map { try nodes.find($0, options, suits: members.contains) }
    for key in keys where !members.contains(key) {
      throw ToolError(
        .refused, "cannot confirm \(options.text(key)), because that node is not a member of the database",
        hint: "\(here: "registry-admin status") lists the members")
    }
    if try node.isPlainWriter(local) {
      Messages.warning(
        "the confirmation applies only at this node: other nodes accept "
          + "confirmations only from indexers, and this node is not an indexer"
      )
    }
    if !isDryRun { try node.confirm(Confirmations(keys)) }
    return keys
  }

  private func report(_ members: [Fixed32]) throws {
    let output = Output.standard()
    for key in members {
      if options.json {
        try output.line(["key": .string(options.text(key)), "confirmed": .bool(!writers.isEmpty && !isDryRun)])
      } else {
        let what =
          writers.isEmpty
          ? "may not support all operations"
          : isDryRun ? "would be confirmed" : "is confirmed to support all operations"
        try output.line("\(options.text(key)) \(what)")
      }
    }
    if members.isEmpty, !options.json { try output.line("All members support all operations.") }
    try output.flush()
  }
}
