#if canImport(Glibc)
internal import Glibc
#endif

/// Wakes a process after another one has committed to a store.
///
/// Every commit writes to the store's `notify` file, and the watcher learns of that through inotify. As a fallback it
/// checks about once a second whether the database files have changed. A wake-up only means "look again": it may come
/// from a commit of this process, and one wake-up may stand for many commits.
public final class StoreWatcher {
  /// Becomes readable after a commit, for event loops. Call ``drain()`` before reading the store. -1 when the system
  /// provides no notifications; then only ``wait(timeoutMilliseconds:orReadable:)`` works, by polling.
  public let fileDescriptor: Int32
  /// How often the files are checked in addition to notifications.
  public static let pollMilliseconds = 1000

  private let directory: String
  private var seen: Fingerprint
  private var isWatching = false

  /// Watches the store in `directory` for commits from now on.
  public init(directory: String) {
    self.directory = directory
    fileDescriptor = inotify_init1(Int32(IN_NONBLOCK) | Int32(IN_CLOEXEC))
    seen = Fingerprint(directory)
    watch()
  }

  /// Wakes all watchers of a store without a commit.
  package static func wakeAll(in directory: String) { ChangeNotifier(directory: directory).notify() }

  /// Starts to watch the file once the first writer has created it.
  private func watch() {
    guard !isWatching, fileDescriptor >= 0 else { return }
    isWatching =
      inotify_add_watch(fileDescriptor, directory + "/" + ChangeNotifier.fileName, UInt32(IN_MODIFY)) >= 0
  }

  deinit { if fileDescriptor >= 0 { close(fileDescriptor) } }

  /// Waits for a commit, or until another descriptor is readable. Use that descriptor for signals, because one may
  /// arrive just before the wait.
  ///
  /// - Parameters:
  ///   - timeoutMilliseconds: the longest time to wait.
  ///   - descriptor: the other descriptor. A negative one is never readable.
  /// - Returns: whether there may have been a commit. False after the time-out or a signal, and when only the other
  ///   descriptor is readable.
  public func wait(timeoutMilliseconds: Int, orReadable descriptor: Int32 = -1) -> Bool {
    var remaining = timeoutMilliseconds
    while true {
      watch()
      let slice = min(max(remaining, 0), Self.pollMilliseconds)
      var items = [
        pollfd(fd: fileDescriptor, events: Int16(POLLIN), revents: 0),
        pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0),
      ]
      let ready = poll(&items, 2, Int32(slice))
      if ready > 0 && items[0].revents != 0 || filesChanged() {
        drain()
        return true
      }
      remaining -= slice
      if remaining <= 0 || ready > 0 || (ready < 0 && errno == EINTR) { return false }
    }
  }

  /// Discards the notifications received so far.
  public func drain() {
    seen = Fingerprint(directory)
    guard fileDescriptor >= 0 else { return }
    withUnsafeTemporaryAllocation(byteCount: 4096, alignment: 8) { buffer in
      while read(fileDescriptor, buffer.baseAddress, buffer.count) > 0 {}
    }
  }

  /// Whether the database files have changed since the last ``drain()``, for event loops that poll.
  public func filesChanged() -> Bool { Fingerprint(directory) != seen }

  /// The sizes and times of the files that a commit changes.
  private struct Fingerprint: Equatable {
    private var values: [Int] = []

    init(_ directory: String) {
      for name in [SQLiteStorage.fileName, SQLiteStorage.fileName + "-wal", ChangeNotifier.fileName] {
        var info = stat()
        guard stat(directory + "/" + name, &info) == 0 else {
          values.append(-1)
          continue
        }
        values += [Int(info.st_size), info.st_mtim.tv_sec, info.st_mtim.tv_nsec]
      }
    }
  }
}
