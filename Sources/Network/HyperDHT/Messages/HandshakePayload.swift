public import ByteCoding
public import DHTRPC

/// The data that client and server exchange inside the Noise handshake.
///
/// ```
/// uint version = 1 ‖ uint flags ‖ uint error ‖ uint firewall
/// {1: holepunch}      uint id ‖ array(ipv4Address relayAddress ‖ ipv4Address peerAddress)
/// {2: addresses4}     array(ipv4Address)                 {4: addresses6}  array(ipv6Address)
/// {8: udx}            uint version = 1 ‖ uint features {1: reusable socket} ‖ uint id ‖ uint seq
/// {16: secretStream}  uint version = 1
/// {32: relayThrough}  uint version = 1 ‖ uint flags = 0 ‖ fixed32 publicKey ‖ fixed32 token
/// {64: relayAddresses} array(ipv4Address)
/// ```
///
/// Lists without items are left out. Of another version only the number is read.
///
/// Source: docs/reference/formats/hyperdht.md §4.3.
public struct HandshakePayload: Sendable, Hashable {
  /// The version that the sender speaks.
  public var version: UInt64 = 1
  /// Why the sender refuses to continue.
  public var error = PeerError.none
  /// How the sender can be reached.
  public var firewall = Firewall.unknown
  /// How to punch holes towards a server.
  public var holepunch: HolepunchOffer?
  /// Addresses of the sender: its public one first if it knows that, then those in its own network.
  public var addresses4: [DHTAddress] = []
  /// The same for IPv6. The DHT does not use them.
  public var addresses6: [SocketAddress<IPv6Address>] = []
  /// The sender's stream.
  public var stream: StreamOffer?
  /// Whether the sender encrypts its stream with the keys of this handshake.
  public var secretStream = false
  /// A peer that can pass the packets of both sides on.
  public var relayThrough: RelayOffer?
  /// Nodes through which a server can be reached again.
  public var relayAddresses: [DHTAddress] = []

  /// The version that this module speaks.
  public static let currentVersion: UInt64 = 1

  /// Creates a payload without any of the optional fields.
  public init(error: PeerError = .none, firewall: Firewall = .unknown) {
    self.error = error
    self.firewall = firewall
  }
}

/// The stream that a peer has made ready.
public struct StreamOffer: Sendable, Hashable {
  /// The number that the other side writes into its packets.
  public var id: UInt32
  /// The number of the first packet. Always 0, and ignored.
  public var seq: UInt64
  /// Whether the socket may serve later connections between the same peers.
  public var isReusable: Bool

  public init(id: UInt32, seq: UInt64 = 0, isReusable: Bool = false) {
    self.id = id
    self.seq = seq
    self.isReusable = isReusable
  }
}

/// Where a server takes messages about holepunching.
public struct HolepunchOffer: Sendable, Hashable {
  /// A node that announced the server, and the server's address as that node sees it.
  public struct Relay: Sendable, Hashable {
    /// The node.
    public var relayAddress: DHTAddress
    /// The server as the node sees it.
    public var peerAddress: DHTAddress

    public init(relayAddress: DHTAddress, peerAddress: DHTAddress) {
      self.relayAddress = relayAddress
      self.peerAddress = peerAddress
    }
  }

  /// The number that the server gave this handshake.
  public var id: UInt64
  /// The nodes that forward to the server.
  public var relays: [Relay]

  public init(id: UInt64, relays: [Relay]) {
    self.id = id
    self.relays = relays
  }
}

/// A peer that passes packets on, and the token under which both sides meet there.
public struct RelayOffer: Sendable, Hashable {
  /// The key of the passing peer.
  public var publicKey: Fixed32
  /// 32 random bytes.
  public var token: Fixed32

  public init(publicKey: Fixed32, token: Fixed32) {
    self.publicKey = publicKey
    self.token = token
  }
}
