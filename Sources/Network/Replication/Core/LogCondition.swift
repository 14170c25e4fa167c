import Hypercore

struct LogCondition {
  var tree = MerkleTree()
  var contiguousLength: UInt64 = 0
  var knowsManifest = false
  var isCompat = false
  /// Number of blocks that the manifest fixes.
  var prologueLength: UInt64 = 0
  var isFrozen = false
  /// The store has given up the blocks before this one (docs/internals/adr/0045).
  var keptStart: UInt64 = 0
  var version: Hypercore.ContentVersion?

  var length: UInt64 { tree.length }
  var fork: UInt64 { tree.fork }
  /// Whether everything except the version is the same.
  func hasSameHead(as other: LogCondition) -> Bool {
    tree == other.tree && contiguousLength == other.contiguousLength && knowsManifest == other.knowsManifest
      && isFrozen == other.isFrozen
  }

  var hasManifest: Bool { knowsManifest && !isCompat }
}

/// Collects truncations, clears and fills made elsewhere. A separate object, so that the observer's closures need no weak
/// reference to the replicator, which would slow down every use of it.
final class OutsideChanges {
  /// The smallest length that the log has had since it was last read.
  var cut: UInt64?
  var clears: [Range<UInt64>] = []
  /// A range with all blocks that were stored other than by appending them.
  var fill: Range<UInt64>?
}
