public import ByteCoding

/// Encrypts unordered messages that accompany a secure stream, on transports that offer datagrams.
///
/// A datagram is the counter (8 bytes) ‖ `crypto_secretbox` (XSalsa20-Poly1305: a tag of 16 bytes, then the
/// ciphertext). The nonce is the counter ‖ 16 zero bytes. The sender's counter starts at 8 random bytes. The sender
/// increments it, as a little-endian number, before each use; it must not return to its start. The receiver drops
/// datagrams that do not authenticate. Datagrams may arrive late, twice or never.
///
/// The key is `BLAKE2b-256(key = handshake hash, role constant ‖ send constant)`, with the role of the sender.
///
/// Source: docs/reference/formats/wire.md §3.6.
public struct DatagramBox: Sendable {
  private let key: Fixed32
  private let start: UInt64
  private var counter: UInt64

  /// Number of bytes that a datagram adds to its message.
  public static let overhead = 24

  /// The key for messages that the peer in `role` sends.
  public static func key(of role: StreamRole, handshakeHash: [UInt8]) -> Fixed32 {
    var hasher = Blake2b(key: handshakeHash)
    hasher.update(SecureStream.constant(of: role))
    hasher.update(SecureStream.sendConstant)
    return hasher.finalize32()
  }

  /// Creates a box for messages that the peer in `role` sends.
  ///
  /// - Parameter counter: 8 random bytes. A receiver may pass 0.
  public init(role: StreamRole, handshakeHash: [UInt8], counter: UInt64 = 0) {
    key = Self.key(of: role, handshakeHash: handshakeHash)
    start = counter
    self.counter = counter
  }

  /// Seals the next datagram. Returns nil once all 2^64 − 1 counters are used.
  public mutating func seal(_ message: [UInt8]) -> [UInt8]? {
    guard counter &+ 1 != start else { return nil }
    counter &+= 1
    let prefix = withUnsafeBytes(of: counter.littleEndian) { Array($0) }
    return prefix + SecretBox.seal(message, nonce: Self.nonce(prefix), key: key)
  }

  /// Opens a datagram. Returns nil when it is too short or does not authenticate.
  public func open(_ datagram: [UInt8]) -> [UInt8]? {
    guard datagram.count >= Self.overhead else { return nil }
    return SecretBox.open(Array(datagram[8...]), nonce: Self.nonce(Array(datagram[..<8])), key: key)
  }

  private static func nonce(_ counter: [UInt8]) -> [UInt8] { counter + [UInt8](repeating: 0, count: 16) }
}
