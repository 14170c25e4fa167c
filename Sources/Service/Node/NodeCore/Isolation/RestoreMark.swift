import Autobase
package import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto

/// Says that a cluster comes from `restore --new-cluster`. Each of its nodes stores the mark.
package struct RestoreMark {
  /// The first system core of the new cluster. Its only signer has signed the mark.
  let core: Manifest
  /// The member whose backup was restored. The restore forks its log, and the views that it signs.
  let source: Fixed32?
  private let signature: [UInt8]

  /// Names the mark to peers that have not yet proved that they know the registry's key.
  var id: Fixed32 { discoveryKey(of: core.key) }

  init(_ core: Manifest, source: Fixed32, signedBy keyPair: KeyPair) {
    (self.core, self.source, signature) = (core, source, keyPair.sign(Self.signable(core, source)))
  }

  private static func signable(_ core: Manifest, _ source: Fixed32?) -> [UInt8] {
    namespace("hypertools/restored", 0).bytes + core.key.bytes + (source?.bytes ?? [])
  }
}

extension RestoreMark: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.value(core)
    writer.raw(signature)
    if let source { writer.fixed32(source) }
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (core, signature) = (try reader.value(), try reader.fixed64())
    source = try? reader.fixed32()
    guard core.signers.count == 1,
      verifySignature(signature, of: Self.signable(core, source), publicKey: core.signers[0].publicKey)
    else { throw .invalid("The proof that a cluster was restored from a backup has an invalid signature") }
  }
}

extension RegistryNode {
  private static let markKey = "hypertools/restored"

  package func restoreMark() throws -> RestoreMark? { try kept(Self.markKey) }

  func adopt(_ mark: RestoreMark) throws {
    try store.write { try keep(mark, as: Self.markKey) }
    // The secrets may be read-only.
    try? saveIdentity(nil)
  }

  /// Call it when the node has just made itself the only indexer of a restored registry.
  package func markAsRestored(from source: Fixed32) throws {
    guard let keyPair = base.local?.keyPair, let core = try store.get(key: base.systemKey).manifest else {
      throw AutobaseError.notWritable
    }
    try adopt(RestoreMark(core, source: source, signedBy: keyPair))
    try forgetInviter()
    // A checkpoint that the backup had yet to reach lies in the old cluster.
    try base.setCheckpoint(base.systemKey)
  }

  /// Whether this is the node that `restore --new-cluster` has made, with the key of the old registry.
  package func beganRestoredCluster() throws -> Bool {
    try restoreMark().map { $0.core.signers[0].publicKey == base.local?.keyPair?.publicKey } ?? false
  }

  /// Whether no peer can ever lead the node to a checkpoint. The node has then begun its cluster and is alone in it, so
  /// it has been on every core of that cluster itself.
  package func cannotReach(checkpoint: Fixed32) throws -> Bool {
    guard checkpoint != base.systemKey, isOnlyIndexer, try !hasOtherWriters(),
      try beganRestoredCluster()
        ? restoreMark()?.core.key == base.systemKey : localKey == base.key && members().count == 1
    else { return false }
    return try !base.hasPassed(checkpoint)
  }
}
