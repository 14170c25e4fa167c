public import ArgumentParser
import ByteCoding

/// Which DHT is meant: `none`, `public`, or some of its nodes.
public enum DHTChoice: ExpressibleByArgument, Hashable, Sendable {
  case nobody
  /// The one that everybody shares.
  case `public`
  case nodes([HostArgument])

  /// Parses a choice; nil when the text is malformed.
  public init?(argument: String) {
    switch argument {
    case "none": self = .nobody
    case "public": self = .public
    default:
      let words = argument.split(separator: ",", omittingEmptySubsequences: false)
      let nodes = words.compactMap { HostArgument(argument: String($0)) }
      guard nodes.count == words.count, !nodes.contains(where: { $0.port == 0 }) else { return nil }
      self = .nodes(nodes)
    }
  }

  /// The well-known nodes of the public DHT.
  static let publicNodes: [SocketAddress<IPv4Address>] = [0x5863_0356, 0x8e5d_5a71, 0x8a44_9308].map {
    SocketAddress(host: IPv4Address(bits: $0), port: HostArgument.standardPort)
  }
}
