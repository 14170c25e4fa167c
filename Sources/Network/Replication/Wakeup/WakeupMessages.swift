public import ByteCoding
public import HypercoreCrypto

/// The handshake that both sides send when they open a wakeup channel: `uint version (0) ‖ 32 bytes capability ‖
/// uint flags`, with flag 1 for active.
public struct WakeupHandshake: Hashable, Sendable, CompactCodable {
  /// The protocol version, which is 0.
  public let version: UInt64
  /// Proves that the sender knows the topic's secret: see ``WakeupCapability``.
  public let capability: Fixed32
  /// Whether the sender currently uses the topic.
  public let isActive: Bool

  /// Creates a handshake of version 0.
  public init(capability: Fixed32, isActive: Bool) {
    version = 0
    self.capability = capability
    self.isActive = isActive
  }

  public func encode(into writer: inout Writer) {
    writer.uint(version)
    writer.fixed32(capability)
    writer.uint(isActive ? 1 : 0)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    version = try reader.uint()
    capability = try reader.fixed32()
    isActive = try reader.uint() & 1 != 0
  }
}

/// A message of a wakeup channel.
public enum WakeupMessage: Hashable, Sendable {
  /// Type 0, "which logs have new blocks?": `uint flags (1 = hash) ‖ [32 bytes]`. The application defines the hash.
  case lookup(hash: Fixed32?)
  /// Type 1, "these logs have new blocks": an array of `Checkout`, each with the length of its log at the sender.
  case announce([Checkout])
  /// Type 2, whether the sender uses the topic: `uint flags`, 1 for active.
  case info(isActive: Bool)

  /// The message's type in the muxer.
  public var type: UInt64 {
    switch self {
    case .lookup: 0
    case .announce: 1
    case .info: 2
    }
  }

  /// Decodes a message; nil for unknown types, which the caller must ignore.
  public init?(type: UInt64, decoding payload: ArraySlice<UInt8>) throws(DecodingError) {
    var reader = Reader(payload.span.bytes)
    switch type {
    case 0: self = .lookup(hash: try reader.uint() & 1 == 0 ? nil : try reader.fixed32())
    case 1: self = .announce(try reader.array(minimumSize: 33))
    case 2: self = .info(isActive: try reader.uint() & 1 != 0)
    default: return nil
    }
  }
}

extension WakeupMessage: CompactEncodable {
  public func encode(into writer: inout Writer) {
    switch self {
    case .lookup(let hash):
      writer.uint(hash == nil ? 0 : 1)
      if let hash { writer.fixed32(hash) }
    case .announce(let hints): writer.array(hints)
    case .info(let isActive): writer.uint(isActive ? 1 : 0)
    }
  }
}

/// Proves that the sender knows the secret of a topic. The proof is valid for one connection: `BLAKE2b-256(
/// namespace("wakeup", role) ‖ secret ‖ handshake hash )`, where the role is 0 for the initiator of the stream and
/// 1 for the responder. This is not a keyed hash.
///
/// Source: docs/reference/formats/wire.md §11.
public enum WakeupCapability {
  /// The namespace constant of a role.
  public static func constant(of role: StreamRole) -> Fixed32 { role == .initiator ? initiator : responder }

  private static let initiator = namespace("wakeup", 0)
  private static let responder = namespace("wakeup", 1)

  /// Computes the capability that the side with this role sends.
  ///
  /// - Parameter handshakeHash: the 64 bytes of the finished handshake.
  public static func make(_ role: StreamRole, secret: Fixed32, handshakeHash: [UInt8]) -> Fixed32 {
    var hasher = Blake2b()
    hasher.update(constant(of: role))
    hasher.update(secret)
    hasher.update(handshakeHash)
    return hasher.finalize32()
  }
}
