package import ByteCoding
package import DHTRPC

/// Whether strangers can reach a server, and what is in their way.
package enum Reachability: Hashable, Sendable {
  /// The node is still finding out.
  case checking
  /// No node of the DHT knows the server.
  case notAnnounced
  /// No node on another machine is known that could try it.
  case untested
  case open(DHTAddress)
  /// Others see an address of this machine, but only answers get in.
  case firewall(IPv4Address)
  /// Others see this host, and all of them the same port.
  case consistentNAT(IPv4Address)
  /// Others see this host, and each of them another port.
  case randomNAT(IPv4Address)
  /// Too few nodes answer to tell the kind, or they disagree.
  case unknownNAT

  init(of server: Server, _ dht: DHTNode, localHosts: [IPv4Address]) {
    let nat = server.samples.verdict
    let host = nat.addresses.first?.host
    if !server.isAnnounced {
      self = server.failureCount > 0 ? .notAnnounced : .checking
    } else if let address = dht.publicAddress {
      self = .open(address)
    } else if !dht.hasTestedFirewall {
      self = dht.nodes.allSatisfy { $0.host == host } ? .untested : .checking
    } else if let host, nat.firewall == .random {
      self = .randomNAT(host)
    } else if let host, localHosts.contains(host) {
      self = .firewall(host)
    } else if let host, server.samples.count > 1 {
      self = .consistentNAT(host)
    } else {
      self = .unknownNAT
    }
  }
}
