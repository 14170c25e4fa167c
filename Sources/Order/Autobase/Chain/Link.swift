import AutobaseOrder
package import ByteCoding
import Hyperbee
package import Hypercore

/// The proof that a writer has named a system core: the block of its log with that digest, and the core's manifest
/// (docs/reference/formats/chain.md).
package struct Link {
  package let core: Manifest
  package let key: Fixed32
  package let bytes: [UInt8]
  private let word: Excerpt
  /// The system core in which the writer is a member, for a writer that is no signer there.
  private let memberOf: Manifest?

  package var writer: Fixed32 { word.key }
  /// The length of the writer's log with the block.
  var place: UInt64 { (word.blocks.keys.first ?? 0) + 1 }

  static func bytes(_ word: Excerpt, _ core: Manifest, membership: Excerpt?) -> [UInt8] {
    word.encoded() + core.encoded() + (membership?.encoded() ?? [])
  }

  /// Nil unless the bytes prove what they say.
  init?(_ bytes: [UInt8], _ keys: BlockKeys) {
    var reader = Reader(bytes.span.bytes)
    do {
      (word, core) = (try reader.value(), try reader.value())
      (key, self.bytes) = (core.key, bytes)
      // A prologue needs no signature, and an indexer also signs views, whose blocks others have chosen.
      guard word.manifest.signers.count == 1, word.manifest.prologue == nil, !word.manifest.allowPatch,
        ViewIdentity.isOfView(core), word.blocks.count == 1, let index = word.blocks.keys.first,
        case let block = try DecryptedLog(word, keys.writer(word.key, word.manifest)).block(at: index),
        try OplogMessage(decoding: block).digest?.key == key
      else { return nil }
      let system: Excerpt? = reader.remaining > 0 ? try reader.value() : nil
      memberOf = system?.manifest
      if let system, try !Self.isMember(word.key, in: system, system.manifest, keys) { return nil }
    } catch { return nil }
  }

  static func isMember(_ writer: Fixed32, in log: any ReadableLog, _ core: Manifest, _ keys: BlockKeys) throws -> Bool {
    let bee = Hyperbee(DecryptedLog(log, keys.view(SystemView.name, core)))
    return try bee.get(SystemView.memberKey(writer))?.value.map { try !Member(decoding: $0).isRemoved } ?? false
  }

  package func isSigner(of other: Manifest) -> Bool {
    other.signers.contains { $0.publicKey == word.manifest.signers[0].publicKey }
  }

  /// Whether the link leads on from another core. No link leads back: the signers of an earlier core may be gone, and
  /// their keys with them.
  package func follows(_ other: Manifest) -> Bool {
    core.start >= other.start && (memberOf == other || isSigner(of: other))
  }
}

extension Manifest {
  /// The length at which a view has moved to this core.
  package var start: UInt64 { prologue?.length ?? 0 }

  /// The keys of the signers' own logs, which have default manifests.
  package var signerLogs: [Fixed32] { signers.map { Manifest(publicKey: $0.publicKey).key } }
}
