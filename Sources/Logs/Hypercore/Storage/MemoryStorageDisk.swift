/// Simulates the disk below a ``MemoryStorage``: one that can fail, be slow, and lose data.
public protocol MemoryStorageDisk: AnyObject {
  /// Called before a transaction with changes takes effect. An error makes the commit fail.
  func willCommit(_ commit: MemoryStorage.Commit) throws
  /// Whether all commits would survive a power failure now.
  var isDurable: Bool { get }
  /// Waits until all commits survive a power failure.
  func makeDurable() throws
}
