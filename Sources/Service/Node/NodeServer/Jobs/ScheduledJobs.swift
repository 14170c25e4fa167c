/// The backups and compactions that a node's operator has asked for. ``JobScheduler`` decides when they run.
///
/// The methods block, and are called on threads of their own. Each returns why it failed, or nil.
package protocol ScheduledJobs: Sendable {
  /// Identifies the place and kind of the backups; nil for none. Results for another target do not count.
  var backupTarget: String? { get }
  /// How long to keep history; nil to keep all.
  var historyMilliseconds: UInt64? { get }

  /// - Parameter wasUsed: whether a backup to this target has succeeded before.
  func checkBackupFolder(wasUsed: Bool) -> String?
  func backUp(store: String) -> String?
  func compact(store: String, before length: UInt64) -> String?
}
