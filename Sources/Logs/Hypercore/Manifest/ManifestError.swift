public import ByteCoding

/// The reason why a manifest, or a signature under one, was refused.
public enum ManifestError: Error, Equatable, Sendable {
  /// The quorum is below zero.
  case negativeQuorum(Int64)
  /// There are fewer signers than the quorum requires.
  case quorumAboveSigners(quorum: UInt64, signers: Int)
  /// The format version does not exist.
  case unknownVersion(UInt64)
  /// The hash is not "blake2b".
  case unsupportedHash(String)
  /// The signature scheme is not "ed25519".
  case unsupportedSignature(String)
  /// A signer has no public key.
  case signerWithoutPublicKey
  /// A signer's public key is not 32 bytes long.
  case invalidSignerKey(byteCount: Int)
  /// A signer's namespace is not 32 bytes long.
  case invalidSignerNamespace(byteCount: Int)
  /// The prologue's hash is not 32 bytes long, or its length is out of range.
  case invalidPrologue
  /// A field that needs version 2 is present in an older version.
  case fieldNeedsVersion2(String)
  /// A linked key is not 32 bytes long.
  case invalidLinkedKey(byteCount: Int)
  /// The bytes are not a manifest.
  case malformed(DecodingError)
  /// The manifest belongs to another core.
  case wrongKey(expected: Fixed32, found: Fixed32)
  /// There is no key pair to sign with.
  case noKeyPair
  /// The key pair does not belong to a signer.
  case undeclaredSigner(Fixed32)
}

extension ManifestError {
  /// The error code of the reference.
  public var code: String {
    switch self {
    case .wrongKey: "INVALID_CHECKSUM"
    case .malformed: "DECODING_ERROR"
    default: "BAD_ARGUMENT"
    }
  }
}

extension ManifestError: CustomStringConvertible {
  public var description: String { code + ": " + reason }

  private var reason: String {
    switch self {
    case .negativeQuorum: "Quorum cannot be negative"
    case .quorumAboveSigners: "Quorum should not be higher than the number of signers"
    case .unknownVersion(let version): "Unknown version: \(version)"
    case .unsupportedHash: "Only Blake2b hashes are supported"
    case .unsupportedSignature: "Only Ed25519 signatures are supported"
    case .signerWithoutPublicKey: "Signer missing public key"
    case .invalidSignerKey, .invalidLinkedKey: "Invalid key"
    case .invalidSignerNamespace: "Invalid namespace"
    case .invalidPrologue: "Invalid prologue"
    case .fieldNeedsVersion2(let name): "Invalid field: \(name)"
    case .malformed(let error): error.description
    case .wrongKey: "Manifest does not hash to provided key"
    case .noKeyPair: "No key pair was passed"
    case .undeclaredSigner: "Public key is not a declared signer"
    }
  }
}
