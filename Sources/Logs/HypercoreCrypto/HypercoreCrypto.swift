internal import CSodium

/// # Hypercore cryptography
///
/// The cryptographic primitives of the stack, built on libsodium, and the two state machines that encrypt a byte
/// stream. All are pure functions and values: the caller passes the generator of random bytes.
///
/// | name | definition |
/// |---|---|
/// | hash | BLAKE2b with 32 bytes of output unless stated otherwise, and an optional key (``Blake2b``) |
/// | namespace | `H(H(name) ‖ index byte)`: domain separation constants (``namespace(_:_:)``) |
/// | signature | Ed25519, 64 bytes, deterministic; secret key = seed ‖ public key (``KeyPair``) |
/// | discovery key | BLAKE2b keyed with the core key over "hypercore" (``discoveryKey(of:)``) |
/// | key id | z-base-32 of the 32 bytes, 52 characters; also 64 hex digits or a `pear://` URL (``KeyIdentifier``) |
/// | store keys | keyed BLAKE2b from the store's primary key (``StoreDerivation``) |
/// | sealed box | X25519, XSalsa20-Poly1305, 48 bytes longer than the message (``EncryptionKeyPair``) |
/// | secret box | XSalsa20-Poly1305 with a shared key, 16 bytes longer than the message (``SecretBox``) |
/// | handshake | Noise XX or IK over Ed25519 points (``NoiseHandshake``) |
/// | stream cipher | secretstream XChaCha20-Poly1305, 17 bytes longer than the message (``SecretStream``) |
/// | secure stream | handshake, header and messages in frames with a 24-bit length (``SecureStream``) |
/// | capability | keyed hash that proves knowledge of a core key on one connection (``ReplicationCapability``) |
///
/// `H` is BLAKE2b-256 without key and `‖` concatenates.
///
/// Source: docs/reference/formats/hypercore.md §2, §3, §6; docs/reference/formats/wire.md §2, §3, §5, §12.3.
public enum HypercoreCryptoOverview {}

/// Initialising libsodium selects the fastest implementations for this processor. It also works without, but slowly.
enum Sodium {
  /// Evaluate this before the first use of a primitive. Later evaluations cost a load and a branch.
  static let ready: Void = {
    let result = sodium_init()
    precondition(result >= 0, "libsodium found no source of random bytes")
  }()
}
