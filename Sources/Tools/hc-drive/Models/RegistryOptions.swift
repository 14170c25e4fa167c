import ArgumentParser
import Autobase
import ByteCoding
import HypercoreCrypto
import Registry
import RegistryNode
import StoreToolKit
import ToolKit
import TransportToolKit

/// Where the verbs about versions find the registry.
struct RegistryOptions: ParsableArguments {
  @OptionGroup var location: StoreLocation
  @OptionGroup var peers: PeerOptions

  @Option(
    name: .customLong("identity"),
    help: ArgumentHelp("Call nodes with the secret key in this file.", valueName: "file"),
    completion: .file())
  var identity: String?

  /// Nodes on the command line come first, then the node of the store, then the servers of the settings.
  ///
  /// - Parameter peersAreNodes: whether `--peer` names nodes, and not only others that have a drive.
  func open(peersAreNodes: Bool = true) throws -> RegistryAccess {
    let member = try StoreMember(location)
    var servers = peers.servers + (peersAreNodes || member == nil && peers.servers.isEmpty ? peers.peers : [])
    if servers.isEmpty, member?.isRunning != true { servers = try ServerArgument.list(in: Settings()) }
    if !servers.isEmpty {
      let link = try NodeLink(servers, peers, as: identity.map(KeyFile.read) ?? .random())
      return RegistryAccess(.remote(link), options: peers, member: member)
    }
    guard let member else {
      throw ToolError(
        .usage, "no node of a registry is named, and the store holds none",
        hint: "use --server KEY@ADDRESS or HYPERTOOLS_SERVER, or --store with the store of a node")
    }
    guard case let definition = try member.node.records.definition(), !definition.isRegistry else {
      return RegistryAccess(.store(member), options: peers, member: member)
    }
    throw ToolError(.negative, "the store holds the database \(definition.name), which is no registry")
  }
}

/// Reads the registry and calls it, in the same place.
final class RegistryAccess {
  enum Place {
    case store(StoreMember)
    case remote(NodeLink)
  }

  let place: Place
  private let options: PeerOptions
  private let member: StoreMember?
  private var ownLink: NodeLink?

  init(_ place: Place, options: PeerOptions, member: StoreMember?) {
    (self.place, self.options, self.member) = (place, options, member)
  }

  func read() throws -> SignedRegistry {
    switch place {
    case .store(let member): try SignedRegistry(member)
    case .remote(let link): try SignedRegistry(link, beside: link.servers, view: options.view?.key)
    }
  }

  func link() throws -> NodeLink {
    switch place {
    case .remote(let link): return link
    case .store(let member):
      guard member.isRunning else {
        throw ToolError(
          .temporary, "the node of this store is not running",
          hint: "start it, or name another with --server KEY@ADDRESS")
      }
      let link = try ownLink ?? member.link(options, writes: true)
      ownLink = link
      return link
    }
  }

  /// Whether the store is that of a node of this registry, which then keeps what is published from it.
  func isOfStore() throws -> Bool {
    guard case .remote(let link) = place else { return true }
    return try member != nil && member?.node.base.key == link.status().baseKey
  }

  /// The members, as far as a running node knows which of them are down.
  func holders() throws -> Holders {
    let (status, live): (Status, LiveStatus?) =
      switch place {
      case .store(let member): (try member.node.status(), member.live())
      case .remote(let link): (try link.status(), (try? link.nodeStatus()).map { LiveStatus($0) })
      }
    let members = (status.writers ?? []).filter { !$0.isRemoved }
    return Holders(live?.nodes ?? [], members: members.map(\.key), indexerCount: members.count(where: \.isIndexer))
  }

  /// Repeats an attempt as long as other changes come between its reading and its writing.
  func retrying<R>(_ attempt: (SignedRegistry) throws -> R?) throws -> R {
    var stale = 0
    for _ in 0..<200 {
      let registry = try read()
      if let result = try attempt(registry) { return result }
      stale = registry.isBehind ? stale + 1 : 0
      guard stale < 3 else {
        throw ToolError(
          .temporary, "an earlier change of the model waits for a majority, so this one was not made",
          hints: try link().waits())
      }
    }
    throw ToolError(.temporary, "other changes of the model kept coming first", hint: "run it again")
  }
}
