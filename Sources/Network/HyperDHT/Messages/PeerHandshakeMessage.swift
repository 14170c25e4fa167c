public import ByteCoding
public import DHTRPC

/// The value of a PEER_HANDSHAKE: a Noise message and where it is going.
///
/// ```
/// uint flags {1: peerAddress, 2: relayAddress} ‖ uint mode ‖ buffer noise
/// [ipv4Address peerAddress] ‖ [ipv4Address relayAddress]
/// ```
///
/// Source: docs/reference/formats/hyperdht.md §4.1.
public struct PeerHandshakeMessage: Sendable, Hashable {
  /// Who sent it.
  public var mode: RelayMode
  /// A message of the Noise handshake.
  public var noise: [UInt8]
  /// The client, and in a reply the server, as the node that forwards the message sees it.
  public var peerAddress: DHTAddress?
  /// The node that knows the server, or the one to which the server shall answer.
  public var relayAddress: DHTAddress?

  public init(mode: RelayMode, noise: [UInt8], peerAddress: DHTAddress? = nil, relayAddress: DHTAddress? = nil) {
    self.mode = mode
    self.noise = noise
    self.peerAddress = peerAddress
    self.relayAddress = relayAddress
  }
}

extension PeerHandshakeMessage: CompactCodable {
  public func measure(_ size: inout Size) {
    size.uint(0)
    size.uint(mode.rawValue)
    size.buffer(noise)
    if let peerAddress { size.value(peerAddress) }
    if let relayAddress { size.value(relayAddress) }
  }

  public func encode(into writer: inout Writer) {
    writer.uint((peerAddress == nil ? 0 : 1) | (relayAddress == nil ? 0 : 2))
    writer.uint(mode.rawValue)
    writer.buffer(noise)
    if let peerAddress { writer.value(peerAddress) }
    if let relayAddress { writer.value(relayAddress) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    let flags = try reader.uint()
    mode = try reader.mode()
    noise = try reader.buffer()
    peerAddress = flags & 1 != 0 ? try reader.value() : nil
    relayAddress = flags & 2 != 0 ? try reader.value() : nil
  }
}

extension Reader {
  mutating func mode() throws(DecodingError) -> RelayMode {
    let value = try uint()
    guard let mode = RelayMode(rawValue: value) else { throw .unknown(what: "relay mode", value: value) }
    return mode
  }
}
