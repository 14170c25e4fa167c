import ArgumentParser
import RegistryNode
import StoreToolKit
import ToolKit

struct KeyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "key", abstract: "Print one public key of this node, for use in another command.")

  enum Kind: String, CaseIterable, ExpressibleByArgument { case base, local, server, view }

  @Argument(help: "The key of the database, of this node's log, of its server, or of the current view.")
  var kind: Kind

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  func run() throws {
    let store = try location.openNode(isReadOnly: true)
    let keys = try store.read { try Keys(RegistryNode(store)) }
    let key =
      switch kind {
      case .base: Optional(keys.base)
      case .local: keys.local
      case .server: keys.server
      case .view: Optional(keys.view)
      }
    guard let key else { throw ToolError(.negative, "this store has no \(kind) key, or its secrets cannot be read") }
    let output = Output.standard()
    if options.json { try output.line(["key": .string(options.text(key))]) } else { try output.line(options.text(key)) }
    try output.flush()
  }
}
