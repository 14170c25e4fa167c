public import ByteCoding

/// Asks a relay to join two streams that name the same token, and is its answer. Message 0 of the channel
/// `blind-relay`.
///
/// ```
/// u8 flags {1: isInitiator} ‖ fixed32 token ‖ uint id ‖ uint seq = 0
/// ```
///
/// Source: docs/reference/formats/hyperdht.md §8.
public struct PairMessage: Sendable, Hashable {
  /// Whether the sender named the relay to the other side.
  public var isInitiator: Bool
  /// What both sides name.
  public var token: Fixed32
  /// The sender's stream.
  public var id: UInt32

  public init(isInitiator: Bool, token: Fixed32, id: UInt32) {
    self.isInitiator = isInitiator
    self.token = token
    self.id = id
  }
}

extension PairMessage: CompactCodable {
  public func measure(_ size: inout Size) {
    size.byte()
    size.fixed32()
    size.uint(UInt64(id))
    size.uint(0)
  }

  public func encode(into writer: inout Writer) {
    writer.uint8(isInitiator ? 1 : 0)
    writer.fixed32(token)
    writer.uint(UInt64(id))
    writer.uint(0)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    isInitiator = try reader.uint8() & 1 != 0
    token = try reader.fixed32()
    let number = try reader.uint()
    guard let id = UInt32(exactly: number) else { throw .numberTooLarge(number) }
    self.id = id
    _ = try reader.uint()
  }
}

/// Takes a ``PairMessage`` back, or ends what it joined. Message 1 of the channel `blind-relay`.
///
/// ```
/// u8 flags = 0 ‖ fixed32 token
/// ```
///
/// Source: docs/reference/formats/hyperdht.md §8.
public struct UnpairMessage: Sendable, Hashable {
  /// The token of the pairing.
  public var token: Fixed32

  public init(token: Fixed32) { self.token = token }
}

extension UnpairMessage: CompactCodable {
  public func measure(_ size: inout Size) {
    size.byte()
    size.fixed32()
  }

  public func encode(into writer: inout Writer) {
    writer.uint8(0)
    writer.fixed32(token)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    _ = try reader.uint8()
    token = try reader.fixed32()
  }
}
