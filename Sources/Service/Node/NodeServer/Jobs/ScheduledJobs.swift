/// The backups and compactions that a node's operator has asked for. ``JobScheduler`` decides when they run.
///
/// The methods block, and are called on threads of their own.
package protocol ScheduledJobs: Sendable {
  /// The absolute path and the kind of the backups; nil for none. Results for another target do not count.
  var backupTarget: (folder: String, hasSecrets: Bool)? { get }
  /// How long to keep history; nil to keep all.
  var historyMilliseconds: UInt64? { get }

  /// - Parameter wasUsed: whether a backup to this folder has succeeded before.
  /// - Returns: nil if the folder is usable.
  func checkBackupFolder(store: String, wasUsed: Bool) -> JobResult?
  func backUp(store: String) -> JobResult
  func compact(store: String, before length: UInt64) -> JobResult
}
