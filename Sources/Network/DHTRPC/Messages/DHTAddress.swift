public import ByteCoding
internal import HypercoreCrypto

/// Where a node is reached: an IPv4 address and a UDP port.
public typealias DHTAddress = SocketAddress<IPv4Address>

extension SocketAddress where Host == IPv4Address {
  /// The id that a node at this address has (docs/reference/formats/dht.md §1).
  public var nodeID: Fixed32 { Blake2b.hash(encoded()) }

  /// Whether a datagram can be sent there: not port 0, not 0.0.0.0/8, and neither multicast nor reserved.
  package var isReachable: Bool { port != 0 && host.bits >> 24 != 0 && host.bits >> 24 < 224 }
}
