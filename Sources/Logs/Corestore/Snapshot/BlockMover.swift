import Hypercore
import HypercoreCrypto

/// Moves the blocks that lie in one file into a copy of a store's database.
struct BlockMover {
  let file: PinnedFile
  let database: Database

  /// Returns the damage: an audit for each run of blocks that the file does not have completely.
  func run(isDryRun: Bool) throws -> [LogAudit] {
    let runs = try Statement(
      """
      SELECT files.id, count, offset, block_size, key, name, length FROM files
      JOIN areas ON areas.id = files.id >> \(BlockID.indexBits) JOIN cores ON cores.id = areas.core
      WHERE path = '\(file.name)' ORDER BY 1
      """, in: database)
    var damage: [LogAudit] = []
    while try runs.step() {
      let (id, first, length) = (runs.unsigned(0), BlockID.index(runs.unsigned(0)), runs.unsigned(6))
      let count = min(runs.unsigned(1), min(length, BlockID.limit) - min(first, length))
      let lost = try move(id..<id + count, from: runs.unsigned(2), runs.unsigned(3), isDryRun)
      if !isDryRun { try extendContiguousBlocks(of: id - first) }
      guard let lost, let key = try runs.fixed32(4) else { continue }
      let text = "\(file.path) \(file.isMissing ? "is missing" : "does not match the hashes in the log")"
      damage.append(
        LogAudit(
          key: key, draft: runs.isNull(5) ? nil : runs.text(5), length: length,
          damage: [.init(blocks: lost, text: text)], firstBadBlock: lost.lowerBound))
    }
    return damage
  }

  /// Returns the blocks from the first to the last one that does not have its hash.
  private func move(_ ids: Range<UInt64>, from start: UInt64, _ size: UInt64, _ isDryRun: Bool) throws -> Range<UInt64>?
  {
    let nodes = try Statement("SELECT nodes FROM blocks WHERE id = ?", in: database)
    let update = try Statement("UPDATE blocks SET value = ?2 WHERE id = ?1", in: database)
    let size = min(size, UInt64(Hypercore.maximumBlockSize))
    var (offset, lost) = (min(start, file.byteCount), Range<UInt64>?.none)
    for id in ids {
      let (index, count) = (BlockID.index(id), min(size, file.byteCount - offset))
      nodes.bind(id, at: 1)
      let leaf = try nodes.step() ? nodes.withBytes(0) { PackedNodes.node(2 * index, in: $0) } : nil
      nodes.reset()
      let bytes = try file.piece(at: offset, count: Int(count))
      offset += count
      guard let bytes, leaf?.hash == bytes.withUnsafeBytes({ MerkleHash.leaf($0) }) else {
        lost = (lost?.lowerBound ?? index)..<index + 1
        continue
      }
      update.bind(id, at: 1)
      if !isDryRun { try update.run(blob: bytes, at: 2) }
    }
    return lost
  }

  /// Only blocks in the database count as contiguous, and programs of format 1 look no further.
  private func extendContiguousBlocks(of firstID: UInt64) throws {
    try database.execute(
      """
      UPDATE areas SET contiguous_length = (
        WITH RECURSIVE next(block) AS (
          SELECT contiguous_length UNION ALL
          SELECT block + 1 FROM next JOIN blocks ON blocks.id = \(firstID) + block WHERE value IS NOT NULL)
        SELECT max(block) FROM next)
      WHERE id = \(firstID >> BlockID.indexBits) AND name IS NULL
      """)
  }
}
