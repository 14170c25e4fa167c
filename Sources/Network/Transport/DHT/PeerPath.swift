internal import ByteCoding
internal import HyperDHT

/// How the datagrams of a connection reach the peer.
package enum PeerPath: String, Sendable {
  /// They do not leave this machine.
  case thisMachine = "this machine"
  /// Through a network that both sides are in.
  case localNetwork = "LAN"
  /// Through the internet.
  case direct
}

extension TransportAddress {
  /// The way to a peer at this address.
  package var path: PeerPath {
    if isLocal { return .thisMachine }
    guard case .tcp(let host, _) = self, let address = IPv4Address(host) else { return .direct }
    return address.isPrivate ? .localNetwork : .direct
  }
}
