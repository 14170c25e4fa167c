import ByteCoding
import HypercoreCrypto

/// The state that all sessions of one core share: its record and its rules for signatures.
final class CoreState {
  unowned let context: StoreContext
  private(set) var record: CoreRecord
  private(set) var manifest: Manifest?
  private(set) var verifier: Verifier
  private var generation: UInt64
  /// Number of changes that this process made to the record.
  private(set) var changeCount: UInt64 = 0
  /// Whether the transaction that stored the core was rolled back.
  var isDead = false

  init(_ record: CoreRecord, context: StoreContext) throws {
    self.context = context
    self.record = record
    manifest = try Self.manifest(of: record)
    verifier = Verifier(key: record.key, manifest: manifest)
    generation = context.generation
  }

  private static func manifest(of record: CoreRecord) throws -> Manifest? {
    guard let bytes = record.manifest else { return nil }
    return try Manifest(decoding: bytes)
  }

  /// Whether the stored record may have changed since it was read.
  var isStale: Bool { generation != context.generation }

  /// Reads the record again if it may have changed.
  func refresh() throws {
    guard isStale else { return }
    try context.willRemember()
    guard !isDead, let stored = try context.storage.core(record.id) else { throw SessionError.storageEmpty }
    if stored != record { try adopt(stored) }
    generation = context.generation
  }

  /// Reads the record again after this process has changed it in the storage.
  func reload() throws {
    guard let stored = try context.storage.core(record.id) else { throw SessionError.storageEmpty }
    changeCount &+= 1
    try adopt(stored)
  }

  private func adopt(_ new: CoreRecord) throws {
    record = new
    manifest = try Self.manifest(of: new)
    verifier = Verifier(key: new.key, manifest: manifest)
  }

  func update(_ body: (inout CoreRecord) -> Void) throws {
    var new = record
    body(&new)
    guard new != record else { return }
    context.willChange()
    changeCount &+= 1
    try context.storage.updateCore(new)
    try adopt(new)
  }
}

extension Verifier {
  /// Makes the complete signature of a head, if one signer is enough, even when the manifest lists several.
  func signHead(_ tree: MerkleTree, with keyPair: KeyPair?) throws(ManifestError) -> [UInt8] {
    let signature = try sign(tree, with: keyPair)
    guard version > 0, quorum == 1, manifest.signers.count > 1,
      let signer = manifest.signers.firstIndex(where: { $0.publicKey == keyPair?.publicKey })
    else { return signature }
    return MultiSignature(single: signature, signer: UInt64(signer)).encoded()
  }
}
