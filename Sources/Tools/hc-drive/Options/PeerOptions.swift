import ArgumentParser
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

  @OptionGroup var dht: DHTOptions

  @Option(
    name: .customLong("timeout"),
    help: ArgumentHelp("Give up after this time without data (default: 30s).", valueName: "time"))
  var timeout: DurationArgument?

  /// Whether to look for the peers of a drive in the DHT. The nodes of a registry need not have its drives.
  func searches(for reference: DriveReference) throws -> Bool {
    switch reference.target {
    case .name: false
    case .key: try peers.isEmpty && !dht.nodes().isEmpty
    case .model: try !dht.nodes().isEmpty
    }
  }
}
