import ArgumentParser
import ToolKit
import TransportToolKit
import VerifiedReader
import ViewToolKit

struct NodesCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "nodes", abstract: "List the nodes of a database, verified with its base key.")

  @OptionGroup var registry: BaseOptions
  @OptionGroup var peers: PeerOptions

  func run() throws {
    guard let name = registry.name else { throw ToolError(.usage, "--base is needed: the base key") }
    let nodes = try RemoteRegistry(name, peers.fetching.options(nil, isPast: false)).servers()
    let output = Output.standard()
    for node in nodes { try output.line("\(node)") }
    try output.flush()
  }
}
