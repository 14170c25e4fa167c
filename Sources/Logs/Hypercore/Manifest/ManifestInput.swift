public import ByteCoding

/// A manifest as a user describes it: not checked yet, and with optional fields.
public struct ManifestInput: Hashable, Sendable {
  /// A signer as a user describes it.
  public struct Signer: Hashable, Sendable {
    /// The signature scheme. "ed25519", the default, is the only one.
    public var signature: String?
    /// The namespace, 32 bytes. By default the one that all signers share.
    public var namespace: [UInt8]?
    /// 32 bytes; required.
    public var publicKey: [UInt8]?

    public init(publicKey: [UInt8]?, namespace: [UInt8]? = nil, signature: String? = nil) {
      self.signature = signature
      self.namespace = namespace
      self.publicKey = publicKey
    }
  }

  /// A prologue as a user describes it.
  public struct Prologue: Hashable, Sendable {
    /// 32 bytes.
    public var hash: [UInt8]
    /// Number of blocks. It must not be negative.
    public var length: Int64

    public init(hash: [UInt8], length: Int64) {
      self.hash = hash
      self.length = length
    }
  }

  /// The format version. By default 2 if ``linked`` has keys or ``userData`` is given, else 1.
  public var version: UInt64?
  /// The hash function. "blake2b", the default, is the only one.
  public var hash: String?
  /// Whether signers may have signed longer logs than the committed one.
  public var allowPatch = false
  /// Number of signers that must sign. By default more than half of them.
  public var quorum: Int64?
  /// The keys that may sign.
  public var signers: [Signer] = []
  /// The fixed start of the log, if any.
  public var prologue: Prologue?
  /// Keys of related cores. An empty list counts as none.
  public var linked: [[UInt8]]?
  /// Free bytes. An empty value counts as given.
  public var userData: [UInt8]?

  /// Creates an input without signers.
  public init() {}
}

extension Manifest {
  /// Checks the user's description and fills in the defaults (docs/reference/formats/hypercore.md §4.2).
  public init(_ input: ManifestInput) throws(ManifestError) {
    let count = UInt64(input.signers.count)
    if let quorum = input.quorum {
      guard quorum >= 0 else { throw .negativeQuorum(quorum) }
      guard quorum <= count else { throw .quorumAboveSigners(quorum: UInt64(quorum), signers: input.signers.count) }
    }
    let linked = input.linked.flatMap { $0.isEmpty ? nil : $0 }
    version = input.version ?? (linked != nil || input.userData != nil ? 2 : 1)
    guard version <= Self.newestVersion else { throw .unknownVersion(version) }
    allowPatch = input.allowPatch
    quorum = input.quorum.map { UInt64($0) } ?? (count == 0 ? 0 : count / 2 + 1)
    signers = []
    for signer in input.signers { signers.append(try Signer(signer)) }
    if let hash = input.hash, hash != "blake2b" { throw .unsupportedHash(hash) }
    if let given = input.prologue {
      guard let hash = Fixed32(given.hash), let length = UInt64(exactly: given.length) else { throw .invalidPrologue }
      guard length <= maximumSafeInteger else { throw .invalidPrologue }
      prologue = Prologue(hash: hash, length: length)
    }
    if input.userData != nil && version < 2 { throw .fieldNeedsVersion2("userData") }
    if linked != nil && version < 2 { throw .fieldNeedsVersion2("linked") }
    userData = input.userData
    guard let linked else { return }
    var keys: [Fixed32] = []
    for key in linked {
      guard let key = Fixed32(key) else { throw .invalidLinkedKey(byteCount: key.count) }
      keys.append(key)
    }
    self.linked = keys
  }

  /// Decodes and checks a manifest. Its quorum must be possible, and it must belong to `key` if one is given.
  public init(parsing bytes: [UInt8], for key: Fixed32? = nil) throws(ManifestError) {
    do { self = try Manifest(decoding: bytes) } catch { throw .malformed(error) }
    guard quorum <= UInt64(signers.count) else {
      throw .quorumAboveSigners(quorum: quorum, signers: signers.count)
    }
    if let key, self.key != key { throw .wrongKey(expected: key, found: self.key) }
  }
}

extension Manifest.Signer {
  fileprivate init(_ input: ManifestInput.Signer) throws(ManifestError) {
    guard let publicKey = input.publicKey else { throw .signerWithoutPublicKey }
    guard let key = Fixed32(publicKey) else { throw .invalidSignerKey(byteCount: publicKey.count) }
    if let signature = input.signature, signature != "ed25519" { throw .unsupportedSignature(signature) }
    guard let bytes = input.namespace else {
      self.init(publicKey: key)
      return
    }
    guard let namespace = Fixed32(bytes) else { throw .invalidSignerNamespace(byteCount: bytes.count) }
    self.init(publicKey: key, namespace: namespace)
  }
}
