import ArgumentParser
import Models
import Registry
import RegistryNode
import ToolKit
import TransportToolKit
import VerifiedReader

/// Where the verbs about versions find the registry.
struct RegistryOptions: ParsableArguments {
  @OptionGroup var location: StoreLocation
  @OptionGroup var peers: PeerOptions

  /// Nodes on the command line come first, then the node of the store, then the servers of the settings.
  ///
  /// - Parameters:
  ///   - right: what the command needs, for the advice to a caller that a node refuses.
  ///   - peersAreNodes: whether `--peer` names nodes, and not only others that have a drive.
  func open(
    to right: Identity.Right, peersAreNodes: Bool = true, over nodes: RemoteNodes? = nil
  ) throws -> RegistryAccess {
    Identity.willNeed(right)
    let (member, nodes) = (try StoreMember(location), try nodes ?? peers.remoteNodes())
    if let remote = try peers.remote(member, over: nodes) {
      return RegistryAccess(.remote(try nodes.client(remote.servers(readsView: true)), nodes, proven: remote))
    }
    var servers = peers.servers + (peersAreNodes || member == nil && peers.servers.isEmpty ? peers.peers : [])
    if servers.isEmpty, member?.isRunning != true { servers = try ServerArgument.list(in: Settings()) }
    if !servers.isEmpty {
      return RegistryAccess(.remote(try nodes.client(servers.map(\.peer)), nodes, proven: nil), view: peers.view?.key)
    }
    guard let member else {
      throw ToolError(
        .usage, "no registry to use: no node was specified, and the store does not hold a registry",
        hint: "use --server KEY@ADDRESS or HYPERTOOLS_SERVER, or --store with the store of a node")
    }
    guard case let definition = try member.current({ try $0.records.definition() }), !definition.isRegistry else {
      let client = StoreClients(timeoutMilliseconds: nodes.timeoutMilliseconds).way(to: member)
      return RegistryAccess(.store(member, client: client), view: peers.view?.key)
    }
    throw ToolError(.negative, "the store holds the database \(definition.name), which is not a registry")
  }
}
