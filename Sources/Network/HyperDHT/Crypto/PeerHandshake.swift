public import ByteCoding
public import HypercoreCrypto

/// The Noise handshake that travels in PEER_HANDSHAKE messages: the pattern IK, with a ``HandshakePayload`` in each of
/// its two messages. The client knows the server's key.
///
/// Source: docs/reference/formats/hyperdht.md §4.2.
public struct PeerHandshake: Sendable {
  private var noise: NoiseHandshake

  /// Creates the side of a client or of a server.
  ///
  /// - Parameters:
  ///   - ephemeral: a key pair made for this one handshake from a secure source of random bytes.
  ///   - serverKey: the server that a client wants to reach. A server passes nil.
  public init(keyPair: KeyPair, ephemeral: KeyPair, serverKey: Fixed32?) {
    noise = NoiseHandshake(
      .ik, role: serverKey == nil ? .responder : .initiator, static: NoiseKeyPair(keyPair),
      ephemeral: NoiseKeyPair(ephemeral), remotePublicKey: serverKey, prologue: PeerNamespace.handshake.bytes)
  }

  /// The keys and the peer, once both messages are there.
  public var outcome: NoiseHandshake.Outcome? { noise.outcome }

  /// The peer's key. A server knows it after the first message.
  public var remotePublicKey: Fixed32? { noise.remotePublicKey }

  /// This side's message.
  ///
  /// - Throws: when a key of the peer is unusable, or it is not this side's turn.
  public mutating func write(_ payload: HandshakePayload) throws(NoiseError) -> [UInt8] {
    try noise.write(payload: payload.encoded())
  }

  /// The payload of the peer's message. Nil when the peer has proved its key but the payload is malformed.
  ///
  /// - Throws: when the message does not authenticate. That ends the handshake.
  public mutating func read(_ message: [UInt8]) throws(NoiseError) -> HandshakePayload? {
    let payload = try noise.read(message)
    return try? HandshakePayload(decoding: payload)
  }

  /// The key for messages about holepunching on the connection with this handshake hash.
  public static func holepunchSecret(handshakeHash: [UInt8]) -> Fixed32 {
    var hasher = Blake2b(key: handshakeHash)
    hasher.update(PeerNamespace.holepunch)
    return hasher.finalize32()
  }
}
