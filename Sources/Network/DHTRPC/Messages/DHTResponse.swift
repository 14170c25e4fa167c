public import ByteCoding

/// The datagram of a response (docs/reference/formats/dht.md §3).
public struct DHTResponse: Hashable, Sendable {
  /// That of the request.
  public var transaction: UInt16
  /// The sender of the request, as the responder sees it.
  public var to: DHTAddress
  /// The responder's id. Trust it only when it is the id of the address that the datagram came from.
  public var id: Fixed32?
  /// Proves in a later request that its sender has its address.
  public var token: Fixed32?
  /// Nodes that are closer to the target of the request.
  public var closerNodes: [DHTAddress]
  /// 0 when the request was carried out; see ``DHTErrorCode``.
  public var error: UInt64
  /// The result. An empty value is read as nil.
  public var value: [UInt8]?

  public init(
    transaction: UInt16, to: DHTAddress, id: Fixed32? = nil, token: Fixed32? = nil, closerNodes: [DHTAddress] = [],
    error: UInt64 = 0, value: [UInt8]? = nil
  ) {
    self.transaction = transaction
    self.to = to
    self.id = id
    self.token = token
    self.closerNodes = closerNodes
    self.error = error
    self.value = value
  }

  /// The first byte of every response.
  static let marker: UInt8 = 0x13
}

/// Error numbers of responses. Those from 16 on belong to the module on top.
public enum DHTErrorCode {
  /// The node does not know the command, or does not serve it.
  public static let unknownCommand: UInt64 = 1
  /// The token is not valid any more. The response carries a fresh one.
  public static let invalidToken: UInt64 = 2
}

extension DHTResponse: CompactCodable {
  public func measure(_ size: inout Size) {
    size.raw(4)
    size.value(to)
    size.raw((id == nil ? 0 : 32) + (token == nil ? 0 : 32))
    if !closerNodes.isEmpty { size.array(closerNodes) }
    if error != 0 { size.uint(error) }
    if let value { size.buffer(value) }
  }

  public func encode(into writer: inout Writer) {
    writer.uint8(Self.marker)
    writer.uint8(
      (id == nil ? 0 : 1) | (token == nil ? 0 : 2) | (closerNodes.isEmpty ? 0 : 4) | (error == 0 ? 0 : 8)
        | (value == nil ? 0 : 16))
    writer.uint16(transaction)
    writer.value(to)
    if let id { writer.fixed32(id) }
    if let token { writer.fixed32(token) }
    if !closerNodes.isEmpty { writer.array(closerNodes) }
    if error != 0 { writer.uint(error) }
    if let value { writer.buffer(value) }
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    let marker = try reader.uint8()
    guard marker == Self.marker else { throw .unknown(what: "kind of datagram", value: UInt64(marker)) }
    let flags = try reader.uint()
    transaction = try reader.uint16()
    to = try DHTAddress(from: &reader)
    id = flags & 1 == 0 ? nil : try reader.fixed32()
    token = flags & 2 == 0 ? nil : try reader.fixed32()
    closerNodes = flags & 4 == 0 ? [] : try reader.array(minimumSize: 6)
    error = flags & 8 == 0 ? 0 : try reader.uint()
    value = flags & 16 == 0 ? nil : try reader.optionalBuffer()
  }
}
