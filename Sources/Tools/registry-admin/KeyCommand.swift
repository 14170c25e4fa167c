import ArgumentParser
import Autobase
import Corestore
import JSON
import RegistryNode
import StoreToolKit
import ToolKit

struct KeyCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "key", abstract: "Print one public key of this node, for use in another command.")

  enum Kind: String, CaseIterable, ExpressibleByArgument { case base, local, server, view, system }

  @Argument(
    help: """
      Which key to print: the key of the database (base), of this node's log (local), \
      of this node's server, of the view, or of the system log.
      """)
  var kind: Kind

  @OptionGroup var location: StoreLocation
  @OptionGroup var options: OutputOptions

  func run() throws {
    let store = try location.openNode(isReadOnly: true)
    let keys = try store.read {
      let node = try RegistryNode(store)
      // These two keys follow from the indexers, whom a new node does not know yet.
      if kind == .view || kind == .system, node.base.info.members == 0 {
        throw ToolError(
          .temporary, "the key is not known yet, because this store has not received the database",
          hint: "start this store's node, or run this command at another member")
      }
      return try Keys(node)
    }
    let key =
      switch kind {
      case .base: Optional(keys.base)
      case .local: keys.local
      case .server: keys.server
      case .view: Optional(keys.view)
      case .system: Optional(keys.system)
      }
    guard let key else { throw ToolError(.negative, "this store has no \(kind) key, or its secrets cannot be read") }
    let output = Output.standard()
    if options.json {
      try output.line(["key": .string(options.text(key))] as JSON)
    } else {
      try output.line(options.text(key))
    }
    try output.flush()
  }
}
