public import ByteCoding
public import DHTRPC

/// The value of a PEER_HOLEPUNCH: an encrypted payload and where it is going.
///
/// ```
/// uint flags {1: peerAddress} ‖ uint mode ‖ uint id ‖ buffer payload ‖ [ipv4Address peerAddress]
/// ```
///
/// Source: docs/reference/formats/hyperdht.md §6.1.
public struct PeerHolepunchMessage: Sendable, Hashable {
  /// Who sent it.
  public var mode: RelayMode
  /// The number that the server gave the handshake; 0 from the server.
  public var id: UInt64
  /// A ``HolepunchPayload`` in a ``PayloadBox``.
  public var payload: [UInt8]
  /// From the client, where the node shall forward the message; else as in a ``PeerHandshakeMessage``.
  public var peerAddress: DHTAddress?

  public init(mode: RelayMode, id: UInt64, payload: [UInt8], peerAddress: DHTAddress? = nil) {
    self.mode = mode
    self.id = id
    self.payload = payload
    self.peerAddress = peerAddress
  }
}

extension PeerHolepunchMessage: CompactCodable {
  public func measure(_ size: inout Size) {
    size.uint(0)
    size.uint(mode.rawValue)
    size.uint(id)
    size.buffer(payload)
    if let peerAddress { size.value(peerAddress) }
  }

  public func encode(into writer: inout Writer) {
    writer.uint(peerAddress == nil ? 0 : 1)
    writer.uint(mode.rawValue)
    writer.uint(id)
    writer.buffer(payload)
    if let peerAddress { writer.value(peerAddress) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    let flags = try reader.uint()
    mode = try reader.mode()
    id = try reader.uint()
    payload = try reader.buffer()
    peerAddress = flags & 1 != 0 ? try reader.value() : nil
  }
}
