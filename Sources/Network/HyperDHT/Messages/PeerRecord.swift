public import ByteCoding
public import DHTRPC

/// A peer, and the nodes through which it can be reached.
///
/// ```
/// fixed32 publicKey ‖ array(ipv4Address) relayAddresses
/// ```
///
/// Source: docs/reference/formats/hyperdht.md §2.1.
public struct PeerRecord: Sendable, Hashable {
  /// The key that the peer proves in a handshake.
  public var publicKey: Fixed32
  /// Nodes that forward handshakes to the peer. Empty when a server announces its own key.
  public var relayAddresses: [DHTAddress]

  public init(publicKey: Fixed32, relayAddresses: [DHTAddress] = []) {
    self.publicKey = publicKey
    self.relayAddresses = relayAddresses
  }

  /// The most relay addresses that a node stores of a record.
  public static let maximumRelayCount = 3
  static let minimumSize = 33
}

extension PeerRecord: CompactCodable {
  public func measure(_ size: inout Size) {
    size.fixed32()
    size.array(relayAddresses)
  }

  public func encode(into writer: inout Writer) {
    writer.fixed32(publicKey)
    writer.array(relayAddresses)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    publicKey = try reader.fixed32()
    relayAddresses = try reader.addresses()
  }
}

extension Reader {
  /// IPv4 addresses with ports, 6 bytes each, after their count.
  mutating func addresses() throws(DecodingError) -> [DHTAddress] { try array(minimumSize: 6) }
}
