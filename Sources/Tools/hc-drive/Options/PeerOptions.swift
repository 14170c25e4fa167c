import ArgumentParser
import Autobase
import Corestore
import HypercoreCrypto
import Models
import ProtomuxRPC
import RegistryClient
import RegistryNode
import StoreToolKit
import ToolKit
import TransportToolKit
import VerifiedReader
import ViewToolKit

/// The peers to fetch missing blocks from.
struct PeerOptions: ParsableArguments {
  @Option(
    name: .customLong("peer"),
    help: ArgumentHelp(
      "Fetch missing data from this peer: KEY@HOST:PORT, or only KEY if you use a DHT; repeatable.", valueName: "peer"),
    transform: ServerArgument.parseAddress)
  var peers: [ServerArgument] = []

  @Option(
    name: .customLong("server"),
    help: ArgumentHelp(
      "Use this node of the registry: KEY@HOST:PORT, or only KEY if you use a DHT; repeatable.", valueName: "node"),
    transform: ServerArgument.parseAddress)
  var servers: [ServerArgument] = []

  @Option(
    name: .customLong("view"),
    help: ArgumentHelp("The key of the registry's view. Models are read only from that registry.", valueName: "key"))
  var view: KeyArgument?

  @OptionGroup var registry: BaseOptions
  @OptionGroup var dht: DHTOptions
  @OptionGroup var identity: Identity

  @Option(
    name: .customLong("timeout"),
    help: ArgumentHelp("Give up after this time without data (default: 30s).", valueName: "time"))
  var timeout: DurationArgument?

  func validate() throws {
    if registry.base != nil, view != nil {
      throw ValidationError(
        "--view cannot be used with --base, because the view's key is found automatically from the base key")
    }
    guard registry.base == nil else { return }
    try ServerArgument.requireKeys(peers, option: "--peer")
    try ServerArgument.requireKeys(servers, option: "--server")
  }

  /// The registry that `--base` names; nil without that option, or when the running node of the store belongs to it and no
  /// other node is named.
  func remote(_ member: StoreMember?, over remote: RemoteNodes) throws -> RemoteRegistry? {
    guard let name = registry.name else { return nil }
    var nodes = servers + peers.filter { !servers.contains($0) }
    if nodes.isEmpty, member?.node.base.key == registry.base?.key, member?.isRunning == true, registry.system == nil {
      return nil
    }
    if nodes.isEmpty, try dht.nodes().isEmpty { nodes = try ServerArgument.list(in: Settings()) }
    guard try !nodes.isEmpty || !dht.nodes().isEmpty else {
      throw ToolError(
        .usage, "no node of the registry was specified",
        hint: "pass --peer HOST:PORT to specify a node, or --dht NODES to find nodes")
    }
    return try RemoteRegistry(name, .init(nodes.map(\.peer), remote, awaitsSignatures: true))
  }

  /// A command makes this once.
  ///
  /// - Parameter location: a store whose key to prove, since peers may admit no other. Nobody knows that of a store which does
  ///   not exist yet.
  func remoteNodes(as location: StoreLocation? = nil) throws -> RemoteNodes {
    RemoteNodes(
      ToolEnvironment(dht) { location.flatMap(Self.keyPair) },
      timeoutMilliseconds: UInt64(clamping: try Settings.timeoutMilliseconds(timeout)))
  }

  /// The key pair by which peers know a store. Public peers answer without it, so a store that fails is only a warning.
  private static func keyPair(of location: StoreLocation) -> KeyPair? {
    do {
      return try unlessAbsent { try location.open(isReadOnly: true).keyPair(named: "replicate") }
    } catch {
      let cause = (error as? any ToolErrorConvertible)?.toolError.message ?? "\(error)"
      Messages.warning(
        "connecting to peers without identifying this store, because the store's key cannot be read: \(cause)")
      return nil
    }
  }

  /// Runs `body`, and again without the key of the store if a node hangs up: it keeps one connection with each of its peers, and
  /// a server on this store may have that.
  func asking<R>(_ nodes: RemoteNodes, _ body: (RemoteNodes) throws -> R) throws -> R {
    do { return try body(nodes) } catch NodeClient.NoAnswer.silent(_?, let error) where error.code == .channelClosed {
      return try body(remoteNodes())
    }
  }

  /// The same options, with the nodes among the peers: they serve the registry, and may serve its drives. For a model,
  /// the servers from the settings stand for those that were not named.
  func completed(for reference: DriveReference) throws -> PeerOptions {
    var options = self
    options.peers = servers + peers.filter { !servers.contains($0) }
    guard case .model = reference.target else {
      try ServerArgument.requireKeys(options.peers, option: "--peer")
      return options
    }
    if options.peers.isEmpty, registry.base == nil { options.peers = try ServerArgument.list(in: Settings()) }
    return options
  }

  /// Whether to look for the peers of a drive in the DHT. The nodes of a registry need not have its drives.
  func searches(for reference: DriveReference) throws -> Bool {
    switch reference.target {
    case .name: false
    case .key: try peers.isEmpty && !dht.nodes().isEmpty
    case .model: try !dht.nodes().isEmpty
    }
  }
}
