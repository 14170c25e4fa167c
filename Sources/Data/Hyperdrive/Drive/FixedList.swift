package import ByteCoding
package import Corestore
import Hyperbee
import Hypercore

/// A drive that shows one state of another drive for ever, and shares its contents (docs/reference/formats/models.md §5).
///
/// Its manifest has the hash of all blocks, and no signers. So whoever has that state makes the same drive, without a secret.
package struct FixedList {
  private let blocks: [[UInt8]]
  private let manifest: Manifest

  package var key: Fixed32 { manifest.key }

  /// - Throws: `LogError` while blocks of the drive's list are missing.
  package init(_ drive: Drive) throws {
    let (log, metadata) = (MemoryLog(), Header.Metadata(contentFeed: try drive.contents().key.bytes))
    let files = Hyperbee(log, options: Hyperbee.Options(metadata: metadata)).sub("files")
    let (entries, batch) = (try drive.knownBee().range().collect(), try files.batch())
    for entry in entries { try batch.put(entry.key, entry.value) }
    if entries.isEmpty {
      // A bee gets its header with the first change.
      try batch.put([], nil)
      try batch.delete([])
    }
    try batch.flush()
    var tree = MerkleBatch(MerkleTree())
    tree.append(contentsOf: log.blocks)
    blocks = log.blocks
    manifest = Manifest(quorum: 0, signers: [], prologue: .init(hash: tree.tree.hash, length: log.length))
  }

  package func store(in store: Corestore) throws {
    try store.write(durability: .relaxed) {
      let log = try store.get(manifest: manifest)
      guard log.length > 0 else { return try log.append(trusted: blocks, signature: nil) }
      // A peer has sent the head first.
      var tree = MerkleBatch(MerkleTree())
      tree.append(contentsOf: blocks)
      try log.store(blocks.enumerated().map { StoredBlock(index: UInt64($0), bytes: $1[...]) }, nodes: tree.nodes)
    }
  }
}
