public import ByteCoding
public import DHTRPC

/// The data that client and server exchange while they punch holes into their NATs.
///
/// ```
/// uint flags {1: connected, 2: punching, 4: addresses, 8: remoteAddress, 16: token, 32: remoteToken}
/// uint error ‖ uint firewall ‖ uint round
/// [array(ipv4Address) addresses] ‖ [ipv4Address remoteAddress] ‖ [fixed32 token] ‖ [fixed32 remoteToken]
/// ```
///
/// Source: docs/reference/formats/hyperdht.md §6.2.
public struct HolepunchPayload: Sendable, Hashable {
  /// Why the sender gives up.
  public var error = PeerError.none
  /// How the sender can be reached.
  public var firewall = Firewall.unknown
  /// The number of the exchange, from 0.
  public var round: UInt64 = 0
  /// Whether the sender has a connection already.
  public var isConnected = false
  /// Whether the sender sends probes.
  public var isPunching = false
  /// The sender's addresses as nodes see them.
  public var addresses: [DHTAddress]?
  /// The receiver's address as the sender knows it.
  public var remoteAddress: DHTAddress?
  /// Proves the receiver's host when it comes back.
  public var token: Fixed32?
  /// The token that the receiver sent last.
  public var remoteToken: Fixed32?

  /// Creates a payload without any of the optional fields.
  public init() {}

  private var flags: UInt64 {
    var flags: UInt64 = isConnected ? 1 : 0
    if isPunching { flags |= 2 }
    if addresses != nil { flags |= 4 }
    if remoteAddress != nil { flags |= 8 }
    if token != nil { flags |= 16 }
    if remoteToken != nil { flags |= 32 }
    return flags
  }
}

extension HolepunchPayload: CompactCodable {
  public func measure(_ size: inout Size) {
    size.uint(flags)
    size.uint(error.rawValue)
    size.uint(firewall.rawValue)
    size.uint(round)
    if let addresses { size.array(addresses) }
    if let remoteAddress { size.value(remoteAddress) }
    if token != nil { size.fixed32() }
    if remoteToken != nil { size.fixed32() }
  }

  public func encode(into writer: inout Writer) {
    writer.uint(flags)
    writer.uint(error.rawValue)
    writer.uint(firewall.rawValue)
    writer.uint(round)
    if let addresses { writer.array(addresses) }
    if let remoteAddress { writer.value(remoteAddress) }
    if let token { writer.fixed32(token) }
    if let remoteToken { writer.fixed32(remoteToken) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    let flags = try reader.uint()
    isConnected = flags & 1 != 0
    isPunching = flags & 2 != 0
    error = PeerError(rawValue: try reader.uint())
    firewall = Firewall(rawValue: try reader.uint())
    round = try reader.uint()
    if flags & 4 != 0 { addresses = try reader.addresses() }
    if flags & 8 != 0 { remoteAddress = try reader.value() }
    if flags & 16 != 0 { token = try reader.fixed32() }
    if flags & 32 != 0 { remoteToken = try reader.fixed32() }
  }
}
