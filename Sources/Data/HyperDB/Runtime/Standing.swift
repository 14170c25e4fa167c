/// The state of the changes that were made since the last ``HyperDB/flush()``.
///
/// An instance that updates itself drops pending changes when another writer changes the log, no matter which call
/// notices it. The next flush then throws, as it would without any call in between.
enum Standing {
  /// All changes are pending.
  case whole
  /// Some changes were dropped, and the caller has not been told.
  case lost
  /// All changes were dropped, the caller has not been told, and a transaction was begun since. The next change starts
  /// a new set of changes.
  case superseded
  /// A flush has failed, so the caller knows. The next change starts a new set of changes.
  case told

  /// Whether a flush must throw because the caller has not been told of dropped changes.
  var isUntold: Bool { self == .lost || self == .superseded }
}
