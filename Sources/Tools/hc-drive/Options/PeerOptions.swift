import ArgumentParser
import ModelToolKit
import ToolKit
import TransportToolKit

/// The peers to fetch missing blocks from.
struct PeerOptions: ParsableArguments {
  @Option(
    name: .customLong("peer"),
    help: ArgumentHelp(
      "Fetch what is missing from this peer: KEY@HOST:PORT, or KEY with a DHT; repeatable.", valueName: "peer"),
    transform: ServerArgument.parse)
  var peers: [ServerArgument] = []

  @Option(
    name: .customLong("server"),
    help: ArgumentHelp("A node of the registry, named like a peer; repeatable.", valueName: "node"),
    transform: ServerArgument.parse)
  var servers: [ServerArgument] = []

  @Option(
    name: .customLong("view"),
    help: ArgumentHelp("Read models only from the registry whose view has this key.", valueName: "key"))
  var view: KeyArgument?

  @OptionGroup var dht: DHTOptions

  @Option(
    name: .customLong("timeout"),
    help: ArgumentHelp("Give up after this time without data (default: 30s).", valueName: "time"))
  var timeout: DurationArgument?

  func forLinks() throws -> NodeLink.Options {
    NodeLink.Options(
      dht: dht, timeoutMilliseconds: UInt64(clamping: try Settings.timeoutMilliseconds(timeout)), view: view?.key)
  }

  /// The same options, with the nodes among the peers: they serve the registry, and may serve its drives. For a model,
  /// the servers from the settings stand for those that were not named.
  func completed(for reference: DriveReference) throws -> PeerOptions {
    var options = self
    options.peers = servers + peers.filter { !servers.contains($0) }
    if options.peers.isEmpty, case .model = reference.target { options.peers = try ServerArgument.list(in: Settings()) }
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
