public import ByteCoding

extension HandshakePayload: CompactCodable {
  private var flags: UInt64 {
    var flags: UInt64 = holepunch == nil ? 0 : 1
    if !addresses4.isEmpty { flags |= 2 }
    if !addresses6.isEmpty { flags |= 4 }
    if stream != nil { flags |= 8 }
    if secretStream { flags |= 16 }
    if relayThrough != nil { flags |= 32 }
    if !relayAddresses.isEmpty { flags |= 64 }
    return flags
  }

  public func measure(_ size: inout Size) {
    size.uint(version)
    guard version == Self.currentVersion else { return }
    size.uint(flags)
    size.uint(error.rawValue)
    size.uint(firewall.rawValue)
    if let holepunch { size.value(holepunch) }
    if !addresses4.isEmpty { size.array(addresses4) }
    if !addresses6.isEmpty { size.array(addresses6) }
    if let stream { size.value(stream) }
    if secretStream { size.uint(1) }
    if let relayThrough { size.value(relayThrough) }
    if !relayAddresses.isEmpty { size.array(relayAddresses) }
  }

  public func encode(into writer: inout Writer) {
    writer.uint(version)
    guard version == Self.currentVersion else { return }
    writer.uint(flags)
    writer.uint(error.rawValue)
    writer.uint(firewall.rawValue)
    if let holepunch { writer.value(holepunch) }
    if !addresses4.isEmpty { writer.array(addresses4) }
    if !addresses6.isEmpty { writer.array(addresses6) }
    if let stream { writer.value(stream) }
    if secretStream { writer.uint(1) }
    if let relayThrough { writer.value(relayThrough) }
    if !relayAddresses.isEmpty { writer.array(relayAddresses) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    version = try reader.uint()
    guard version == Self.currentVersion else { return }
    let flags = try reader.uint()
    error = PeerError(rawValue: try reader.uint())
    firewall = Firewall(rawValue: try reader.uint())
    if flags & 1 != 0 { holepunch = try reader.value() }
    if flags & 2 != 0 { addresses4 = try reader.addresses() }
    if flags & 4 != 0 { addresses6 = try reader.array(minimumSize: 18) }
    if flags & 8 != 0 { stream = try reader.value() }
    if flags & 16 != 0 {
      _ = try reader.uint()
      secretStream = true
    }
    if flags & 32 != 0 { relayThrough = try reader.value() }
    if flags & 64 != 0 { relayAddresses = try reader.addresses() }
  }
}

extension StreamOffer: CompactCodable {
  public func measure(_ size: inout Size) {
    size.uint(1)
    size.uint(1)
    size.uint(UInt64(id))
    size.uint(seq)
  }

  public func encode(into writer: inout Writer) {
    writer.uint(1)
    writer.uint(isReusable ? 1 : 0)
    writer.uint(UInt64(id))
    writer.uint(seq)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    _ = try reader.uint()
    isReusable = try reader.uint() & 1 != 0
    let number = try reader.uint()
    guard let id = UInt32(exactly: number) else { throw .numberTooLarge(number) }
    self.id = id
    seq = try reader.uint()
  }
}

extension HolepunchOffer: CompactCodable {
  public func measure(_ size: inout Size) {
    size.uint(id)
    size.array(relays)
  }

  public func encode(into writer: inout Writer) {
    writer.uint(id)
    writer.array(relays)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    id = try reader.uint()
    relays = try reader.array(minimumSize: 12)
  }
}

extension HolepunchOffer.Relay: CompactCodable {
  public func measure(_ size: inout Size) { size.raw(12) }

  public func encode(into writer: inout Writer) {
    writer.value(relayAddress)
    writer.value(peerAddress)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    relayAddress = try reader.value()
    peerAddress = try reader.value()
  }
}

extension RelayOffer: CompactCodable {
  public func measure(_ size: inout Size) { size.raw(2 + 64) }

  public func encode(into writer: inout Writer) {
    writer.uint(1)
    writer.uint(0)
    writer.fixed32(publicKey)
    writer.fixed32(token)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    _ = try reader.uint()
    _ = try reader.uint()
    publicKey = try reader.fixed32()
    token = try reader.fixed32()
  }
}
