/// Whether a commit survives a power failure. Every commit survives the end of the process.
public enum CommitDurability: Sendable {
  /// The commit survives, as far as the storage was opened for that.
  case full
  /// A power failure may undo the newest relaxed commits, the last one first, unless ``StoreContext/makeDurable()`` or
  /// a full commit followed them. Suits data that can be fetched or computed again.
  case relaxed
}
