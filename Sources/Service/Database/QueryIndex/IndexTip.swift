package import ByteCoding
package import Database
import Hyperbee

/// Extends an index in memory by the blocks that its files lack, so that a caller reads its own write. It reads the
/// view, so it belongs to the view's thread.
package struct IndexTip {
  /// If the files are further behind, the bee answers: reading that many blocks would block the node.
  package var maximumBlockCount: UInt64 = 4_096
  private static let maximumByteCount = 8 << 20

  private var known: (origin: Run.Origin, epoch: UInt64, batch: RowBatch, run: Run?)?

  package init() {}

  /// The index of the view as it was at a length; nil if the files are of another view or definition, or too far from there.
  package mutating func complete(
    _ index: QueryIndex, to length: UInt64, of view: DatabaseView, treeHash: (UInt64) throws -> Fixed32
  ) throws -> QueryIndex? {
    let definition = try view.definition()
    guard let origin = index.runs.first?.origin, origin.definition == definition.hash,
      (index.length...index.length + maximumBlockCount).contains(length), !index.isDamaged
    else { return nil }
    if known?.origin != origin || known?.epoch != view.bee.epoch || known?.batch.blocks.upperBound ?? 0 > length {
      known = nil
      guard try treeHash(index.length) == origin.treeHash else { return nil }
    }
    var tip = known.take() ?? (origin, view.bee.epoch, RowBatch(from: index.length, definition), nil)
    defer { known = tip }
    try tip.batch.read(view.bee, to: length, byteCount: Self.maximumByteCount)
    guard tip.batch.blocks.upperBound == length else { return nil }
    if tip.run?.origin.blocks != tip.batch.blocks { tip.run = try tip.batch.run(treeHash: Fixed32(), in: nil) }
    var whole = index
    whole.runs.insert(contentsOf: [tip.run].compactMap(\.self), at: 0)
    return whole
  }
}
