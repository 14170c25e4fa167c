import ArgumentParser
import ToolKit
import TransportToolKit

/// The peers to fetch missing blocks from: `--peer`, `--timeout`, `--verbose`.
struct PeerOptions: ParsableArguments {
  @Option(
    name: .customLong("peer"),
    help: ArgumentHelp(
      "Fetch missing blocks of the view from this node; repeatable.",
      valueName: "key@address"), transform: ServerArgument.parse)
  var peers: [ServerArgument] = []

  @OptionGroup var dht: DHTOptions

  @Option(
    name: .customLong("timeout"),
    help: ArgumentHelp("How long to wait for a peer, or for a block (default: 30s).", valueName: "time"))
  var timeout: DurationArgument?

  @Flag(name: .shortAndLong, help: "Show how many blocks were fetched.")
  var verbose = false

  /// The timeout for a peer or a block, in milliseconds.
  func timeoutMilliseconds() throws -> Int64 { try Settings.timeoutMilliseconds(timeout) }
}
