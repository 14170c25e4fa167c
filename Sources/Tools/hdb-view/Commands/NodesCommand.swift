import ArgumentParser
import ToolKit
import TransportToolKit
import VerifiedReader
import ViewToolKit

struct NodesCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "nodes", abstract: "Print the nodes of a registry that a caller can trust, one on each line.")

  @OptionGroup var registry: BaseOptions
  @OptionGroup var peers: PeerOptions

  func run() throws {
    guard let name = registry.name else { throw ToolError(.usage, "--base is needed: the key of the registry") }
    let nodes = try RemoteRegistry(name, peers.fetching.options(nil, isPast: false)).servers()
    let output = Output.standard()
    for node in nodes { try output.line("\(node)") }
    try output.flush()
  }
}
