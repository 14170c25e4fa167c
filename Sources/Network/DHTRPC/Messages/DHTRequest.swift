public import ByteCoding

/// The datagram of a request (docs/reference/formats/dht.md §2).
public struct DHTRequest: Hashable, Sendable {
  /// Repeated by the response.
  public var transaction: UInt16
  /// The receiver, as the sender knows it.
  public var to: DHTAddress
  /// The sender's id. Trust it only when it is the id of the address that the datagram came from.
  public var id: Fixed32?
  /// A token that the receiver once sent, to prove that the sender has its address.
  public var token: Fixed32?
  public var command: DHTCommand
  /// The place in the id space that the request is about.
  public var target: Fixed32?
  /// The arguments. An empty value is read as nil.
  public var value: [UInt8]?

  public init(
    transaction: UInt16, to: DHTAddress, id: Fixed32? = nil, token: Fixed32? = nil, command: DHTCommand,
    target: Fixed32? = nil, value: [UInt8]? = nil
  ) {
    self.transaction = transaction
    self.to = to
    self.id = id
    self.token = token
    self.command = command
    self.target = target
    self.value = value
  }

  /// The first byte of every request.
  static let marker: UInt8 = 0x03
}

extension DHTRequest: CompactCodable {
  public func measure(_ size: inout Size) {
    size.raw(4)
    size.value(to)
    size.raw((id == nil ? 0 : 32) + (token == nil ? 0 : 32) + (target == nil ? 0 : 32))
    size.uint(command.number)
    if let value { size.buffer(value) }
  }

  public func encode(into writer: inout Writer) {
    writer.uint8(Self.marker)
    writer.uint8(
      (id == nil ? 0 : 1) | (token == nil ? 0 : 2) | (command.isBuiltIn ? 4 : 0) | (target == nil ? 0 : 8)
        | (value == nil ? 0 : 16))
    writer.uint16(transaction)
    writer.value(to)
    if let id { writer.fixed32(id) }
    if let token { writer.fixed32(token) }
    writer.uint(command.number)
    if let target { writer.fixed32(target) }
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
    command = DHTCommand(number: try reader.uint(), isBuiltIn: flags & 4 != 0)
    target = flags & 8 == 0 ? nil : try reader.fixed32()
    value = flags & 16 == 0 ? nil : try reader.optionalBuffer()
  }
}
