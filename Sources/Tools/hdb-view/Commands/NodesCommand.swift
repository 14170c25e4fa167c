import ArgumentParser
import Autobase
import StoreToolKit
import ToolKit
import TransportToolKit
import VerifiedReader
import ViewToolKit

struct NodesCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "nodes", abstract: "List the nodes of a database, verified with its base key.")

  @OptionGroup var registry: BaseOptions
  @OptionGroup var peers: PeerOptions

  @Option(help: ArgumentHelp("The permission that a refused caller is advised to get.", visibility: .hidden))
  var neededRight = Identity.Right.read

  func run() throws {
    Identity.willNeed(neededRight)
    guard let name = registry.name else { throw ToolError(.usage, "give the base key of the database with --base") }
    let registry = try RemoteRegistry(name, peers.fetching.options(nil, isPast: false))
    let output = Output.standard()
    do { for node in try registry.servers() { try output.line("\(node)") } } catch let error as UnreadableBase {
      // The usual hint names an option that this command lacks.
      throw ToolError(
        .incompatible, error.toolError.message,
        hint: "this command can list nodes only for a base that is a hypertools database")
    }
    try output.flush()
  }
}
