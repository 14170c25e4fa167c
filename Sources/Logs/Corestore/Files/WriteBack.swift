internal import Pipelines
internal import Synchronization

#if canImport(Glibc)
internal import Glibc
#endif

/// Syncs growing files on another thread, and drops their written pages from the system's cache.
///
/// Otherwise the final sync of a download would wait for all of it, and a large model would push everything else out of
/// memory. This only saves time: the writer of a file still has to sync it.
final class WriteBack: Sendable {
  /// The paths that wait for the thread; nil while no thread runs.
  private let waiting = Mutex<Set<String>?>(nil)

  /// Returns at once. Requests for one file that arrive during a sync share the next one.
  func request(_ path: String) {
    let needsThread = waiting.withLock { paths in
      defer { paths = (paths ?? []).union([path]) }
      return paths == nil
    }
    guard needsThread else { return }
    do {
      try WorkerThread.detach { [self] in while let path = next() { Self.sync(path) } }
    } catch {
      waiting.withLock { $0 = nil }
    }
  }

  private func next() -> String? {
    waiting.withLock { paths in
      if paths?.isEmpty == true { paths = nil }
      return paths?.popFirst()
    }
  }

  private static func sync(_ path: String) {
    // Linux reports a failed write once for each `open`. With the writer's descriptor, this sync would hide the error.
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY | O_NOFOLLOW)
    guard descriptor >= 0 else { return }
    defer { close(descriptor) }
    if fdatasync(descriptor) == 0 { posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) }
  }
}
