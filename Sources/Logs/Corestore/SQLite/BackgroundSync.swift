internal import Glibc
internal import Hypercore
internal import Pipelines

/// Waits for the disk on a thread of its own, for commits that were made by `StoreContext.aheadOfDisk`.
///
/// The thread has its own descriptor of the write-ahead log, on which SQLite holds no lock. The system reports a failed write to
/// each descriptor, so it cannot miss one that SQLite has seen first.
package final class BackgroundSync {
  package struct Outcome: Sendable {
    fileprivate let stamp: CommitStamp?
    fileprivate let hasFailed: Bool
  }

  private typealias Job = (stamp: CommitStamp?, done: @Sendable (Outcome) -> Void)

  private let context: StoreContext
  private let storage: SQLiteStorage
  private let jobs = Monitor([Job]())

  /// Starts the thread, which lasts as long as the process. Nil when the commits of the store wait for no disk, or the system
  /// has no room for it.
  package init?(_ store: Corestore) {
    guard let storage = store.context.storage as? SQLiteStorage, store.waitsForDisk,
      storage.database.walIndex != nil, case let log = open(storage.database.fullPath + "-wal", O_RDWR | O_CLOEXEC),
      log >= 0
    else { return nil }
    (context, self.storage) = (store.context, storage)
    do {
      try WorkerThread.detach { [jobs] in
        while true {
          let waiting = jobs.change(when: { !$0.isEmpty }) { exchange(&$0, with: []) }
          let hasFailed = fdatasync(log) != 0
          for job in waiting { job.done(Outcome(stamp: job.stamp, hasFailed: hasFailed)) }
        }
      }
    } catch {
      close(log)
      return nil
    }
  }

  /// Calls `done` on the other thread when the wait for all commits so far is over. Pass the outcomes to ``finish(_:)`` in
  /// their order.
  package func start(_ done: @escaping @Sendable (Outcome) -> Void) {
    let stamp = storage.database.walIndex?.stamp
    jobs.change { $0.append((stamp, done)) }
  }

  /// Returns only if the commits before the start are on disk.
  package func finish(_ outcome: Outcome) throws {
    if outcome.hasFailed { storage.database.noteLostPages() }
    if storage.database.hasLostPages { return try context.makeDurable() }
    if outcome.stamp == storage.database.walIndex?.stamp { storage.durable = outcome.stamp }
  }
}
