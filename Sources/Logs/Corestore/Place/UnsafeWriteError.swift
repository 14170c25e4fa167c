public import ByteCoding

/// The reason to refuse a write that would do permanent damage. If a writer signs a second block at an index where
/// peers already have another one, all peers reject the log permanently.
public enum UnsafeWriteError: Error, Sendable, Equatable {
  /// The store at `path` is a copy of the one at `original`, or was moved to another disk. Both would write the same
  /// logs. `isOriginalThere` tells whether the original is still in its place on this machine.
  /// ``Corestore/adopt(directory:_:)`` makes the copy the original.
  case copiedStore(path: String, original: String, isOriginalThere: Bool)
  /// The database at `path` has a second name, in the store at `other`. Each name would have its own write-ahead log,
  /// which destroys the database.
  case linkedDatabase(path: String, other: String)
  /// The log with this name may have been written before, in a database that was lost: the primary key is older than
  /// the database at `path`. ``Corestore/get(unwritten:)`` creates the log anyway.
  case lostLog(path: String, name: String, key: Fixed32)
}

extension UnsafeWriteError: CustomStringConvertible {
  /// A one-line message: what is wrong, and what to do.
  public var description: String {
    switch self {
    case .copiedStore(let path, let original, let isOriginalThere):
      "\(path) is a copy of the store that \(isOriginalThere ? "is" : "was") at \(original), and "
        + "writing to both would fork their logs. To get a second store, restore a backup. If the "
        + "original will never be used again, adopt the copy as its replacement"
    case .linkedDatabase(let path, let other):
      "the stores \(path) and \(other) share one database file through a link, and "
        + "using both would destroy the database; remove one of them"
    case .lostLog(let path, let name, _):
      "creating the log \(name) could fork it: the database file of \(path) is newer than "
        + "the store's secret key, so an earlier, lost database file may have held this log; "
        + "restore a backup, or fetch the log from peers first"
    }
  }
}
