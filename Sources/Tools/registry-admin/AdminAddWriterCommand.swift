import ArgumentParser
import RegistryNode
import ToolKit

/// The workshop types this in place of `run`, and then waits for the new writer, which hears only from a running node.
struct AdminAddWriterCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "admin-add-writer",
    abstract: "Add a member, and start this node if it is stopped (as in the HyperDB Autobase Workshop)."
  )

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  @Argument(help: "The new node's local key.")
  var writer: NodeArgument

  @Argument(
    parsing: .postTerminator,
    help: ArgumentHelp("Options for `registry-admin run`, given after --.", valueName: "run options"))
  var runOptions: [String] = []

  var isDryRun: Bool { false }

  func perform() throws {
    try Membership(
      change: .add, writer: writer, isDryRun: false, startsNode: true, location: location, options: options
    ).perform()
  }

  func run() throws {
    var node = try RunCommand.parse(runOptions)
    (node.location, node.options) = (location, options)
    try performAudited()
    if NodeLock.holder(directory: try location.resolve().path) == nil { try node.run(given: runOptions) }
  }
}
