public import ByteCoding
internal import HypercoreCrypto

/// Encrypts the messages of client and server about holepunching.
///
/// ```
/// nonce (24 random bytes) ‖ crypto_secretbox( HolepunchPayload )
/// ```
///
/// Source: docs/reference/formats/hyperdht.md §6.2.
public struct PayloadBox: Sendable {
  private let key: Fixed32

  /// Creates a box with the holepunch secret of a handshake.
  public init(secret: Fixed32) { key = secret }

  init(_ outcome: NoiseHandshake.Outcome) { key = PeerHandshake.holepunchSecret(handshakeHash: outcome.handshakeHash) }

  func seal(_ payload: HolepunchPayload, using generator: inout some RandomNumberGenerator) -> [UInt8] {
    seal(payload, nonce: randomBytes(SecretBox.nonceLength, using: &generator))
  }

  /// Encrypts a payload. Never use a nonce twice.
  public func seal(_ payload: HolepunchPayload, nonce: [UInt8]) -> [UInt8] {
    nonce + SecretBox.seal(payload.encoded(), nonce: nonce, key: key)
  }

  /// Decrypts a payload. Nil when it is not from the peer, or malformed.
  public func open(_ box: [UInt8]) -> HolepunchPayload? {
    guard box.count >= SecretBox.nonceLength else { return nil }
    let nonce = Array(box[..<SecretBox.nonceLength])
    guard let plain = SecretBox.open(Array(box[SecretBox.nonceLength...]), nonce: nonce, key: key) else { return nil }
    return try? HolepunchPayload(decoding: plain)
  }
}
