import ArgumentParser
import ToolKit
import TransportToolKit
import VerifiedReader
import ViewToolKit

/// Where other nodes are: `--peer`, `--dht`.
struct NodeOptions: ParsableArguments {
  @Option(
    name: [.customLong("peer"), .customLong("server")],
    help: ArgumentHelp(
      "Read from this node; repeatable. With --base, you can leave out the node's key.", valueName: "key@address"),
    transform: ServerArgument.parseAddress)
  var peers: [ServerArgument] = []

  @OptionGroup var dht: DHTOptions
  @OptionGroup var identity: Identity
}

/// The peers to fetch missing blocks from, and how.
struct PeerOptions: ParsableArguments {
  @OptionGroup var nodes: NodeOptions

  @Option(
    name: .customLong("timeout"),
    help: ArgumentHelp("How long to wait for a peer, or for a block (default: 30s).", valueName: "time"))
  var timeout: DurationArgument?

  @Flag(name: .shortAndLong, help: "Show how many blocks were fetched.")
  var verbose = false

  var fetching: Fetching { Fetching(nodes: nodes, timeout: timeout, isVerbose: verbose) }
}

/// How to read from other nodes.
struct Fetching {
  let nodes: NodeOptions
  var timeout: DurationArgument?
  var isVerbose = false

  func timeoutMilliseconds() throws -> UInt64 { UInt64(clamping: try Settings.timeoutMilliseconds(timeout)) }

  /// - Parameter location: keeps the fetched blocks, if the user has named a store.
  func options(_ location: StoreLocation?, isPast: Bool) throws -> RemoteRegistry.Options {
    let remote = RemoteNodes(
      ToolEnvironment(nodes.dht, isVerbose: isVerbose),
      timeoutMilliseconds: try timeoutMilliseconds(),
      directory: location?.isNamed == true ? try location?.resolve().path : nil)
    var options = RemoteRegistry.Options(nodes.peers.map(\.peer), remote)
    options.isPast = isPast
    return options
  }
}
