public import Hypercore

extension Autobase {
  /// Whether a base in this store writes this log, as its own log or as a view. If anything else appends to the log
  /// or truncates it, the base becomes unreadable here.
  ///
  /// - Throws: an error of the storage.
  public static func owns(_ log: Hypercore) throws -> Bool {
    try [UserDataKey.boot, UserDataKey.local, UserDataKey.view].contains { try log.userData($0) != nil }
  }
}
