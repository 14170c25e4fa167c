import Hypercore

extension SQLiteStorage {
  /// Hashes the stored blocks of a range in one pass over their rows.
  func scan(
    _ range: Range<UInt64>, in area: AreaID, into scan: inout SubtreeScan, _ onBlocks: (UInt64) -> Void
  ) throws {
    let step: UInt64 = 1024
    // The row of a block that lies in a file has no value either. It is no gap, and the audit must read that block.
    // If the table of files cannot be read, any row may be such a row.
    let hasNoFiles = (try? filedBlocks(in: area))?.isEmpty == true
    let filter = hasNoFiles ? "" : "AND value IS NOT NULL"
    let rows = try Statement(
      "SELECT id, nodes, value FROM blocks WHERE id >= ? AND id < ? \(filter) ORDER BY id", in: database)
    let range = range.clamped(to: 0..<BlockID.limit)
    rows.bind(BlockID.make(area, 0) + range.lowerBound, at: 1)
    rows.bind(BlockID.make(area, 0) + range.upperBound, at: 2)
    var count: UInt64 = 0
    while try rows.step() {
      let index = BlockID.index(rows.unsigned(0))
      guard !rows.isNull(2) else {
        rows.withBytes(1) { nodes in
          let lowest = PackedNodes.lowest(ofEntry: index, in: nodes)
          scan.addGap(endingAt: index, lowest: lowest) { PackedNodes.holds($0, nodes) }
        }
        continue
      }
      rows.withBytes(1) { nodes in
        rows.withBytes(2) { block in
          scan.add(block, at: index) { PackedNodes.holds($0, nodes) }
        }
      }
      count += 1
      if count % step == 0 { onBlocks(step) }
    }
    onBlocks(count % step)
  }
}
