public import ByteCoding
internal import HypercoreCrypto

/// Lists the signers of a log and the part of it that is fixed in advance. The hash of the manifest is the core key.
///
/// Versions 1 to 3 are encoded as
///
/// ```
/// uint version ‖ uint flags ‖ uint hash (0, BLAKE2b) ‖ uint quorum ‖ array(signer)
///   ‖ [flag 2: prologue] ‖ [flag 4: array(fixed32) linked] ‖ [flag 8: buffer userData]
/// prologue = hash(32) ‖ uint length
/// signer = uint signature (0, Ed25519) ‖ namespace(32) ‖ publicKey(32)
/// ```
///
/// where flag 1 is `allowPatch`. The other flags say that a field is present. An empty list or buffer is present too,
/// and gives a different key than an absent one. Version 0 is `uint 0 ‖ uint hash ‖ uint type`, then
///
/// | type | used for | remaining bytes |
/// |---|---|---|
/// | 0 | a prologue and no signers | prologue hash(32); its length is not stored |
/// | 1 | one signer, quorum 1, no patches | signer |
/// | 2 | all others | `uint flags (1 = allowPatch) ‖ uint quorum ‖ array(signer)` |
///
/// Source: docs/reference/formats/hypercore.md §4.1.
public struct Manifest: Hashable, Sendable {
  /// A key that may sign the log.
  public struct Signer: Hashable, Sendable {
    /// Part of the signed bytes in version 0, and of the core key in all versions.
    public var namespace: Fixed32
    /// The Ed25519 public key.
    public var publicKey: Fixed32

    /// Creates a signer, by default in the namespace that all signers share.
    public init(publicKey: Fixed32, namespace: Fixed32 = CoreNamespace.signer) {
      self.namespace = namespace
      self.publicKey = publicKey
    }
  }

  /// The fixed start of a log. Its hash alone proves it: it needs no signature and cannot be truncated.
  public struct Prologue: Hashable, Sendable {
    /// The tree hash at ``length``.
    public var hash: Fixed32
    /// Number of blocks.
    public var length: UInt64

    public init(hash: Fixed32, length: UInt64) {
      self.hash = hash
      self.length = length
    }
  }

  /// Format version: 0 to 3. Version 3 differs from 2 only in its number.
  public var version: UInt64
  /// Whether signers may have signed longer logs than the committed one.
  public var allowPatch: Bool
  /// Number of signers that must sign.
  public var quorum: UInt64
  /// The keys that may sign.
  public var signers: [Signer]
  /// The fixed start of the log, if any.
  public var prologue: Prologue?
  /// Keys of related cores (from version 2).
  public var linked: [Fixed32]?
  /// Free bytes (from version 2).
  public var userData: [UInt8]?

  /// Creates a manifest without checking it. Check values from users with ``ManifestInput`` first.
  public init(
    version: UInt64 = 1, allowPatch: Bool = false, quorum: UInt64, signers: [Signer], prologue: Prologue? = nil,
    linked: [Fixed32]? = nil, userData: [UInt8]? = nil
  ) {
    self.version = version
    self.allowPatch = allowPatch
    self.quorum = quorum
    self.signers = signers
    self.prologue = prologue
    self.linked = linked
    self.userData = userData
  }

  /// Creates the manifest of a log with one signer. It is the default when the manifest is unknown.
  public init(publicKey: Fixed32, namespace: Fixed32 = CoreNamespace.signer, version: UInt64 = 1) {
    self.init(version: version, quorum: 1, signers: [Signer(publicKey: publicKey, namespace: namespace)])
  }

  /// The core key: `H( MANIFEST ‖ encoded manifest )`.
  public var key: Fixed32 { Self.key(ofEncoded: encoded()) }

  /// The core key of an encoded manifest.
  public static func key(ofEncoded bytes: [UInt8]) -> Fixed32 {
    var hasher = Blake2b()
    hasher.update(CoreNamespace.manifest)
    hasher.update(bytes)
    return hasher.finalize32()
  }

  /// Whether `key` is the public key of the only signer instead of the manifest's hash, as in logs older than
  /// manifests.
  public func isCompat(for key: Fixed32) -> Bool { signers.count == 1 && signers[0].publicKey == key }

  /// Whether the manifest belongs to the core with this key and its quorum can be met.
  public func matches(_ key: Fixed32) -> Bool {
    quorum <= UInt64(signers.count) && (isCompat(for: key) || self.key == key)
  }
}
