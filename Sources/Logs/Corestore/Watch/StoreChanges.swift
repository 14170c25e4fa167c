internal import Dispatch

extension StoreWatcher {
  /// Reports commits to the store in `directory`, by any process, until the task ends. One element may stand for many
  /// commits, and it may come without any, so look at the store again after each.
  public static func changes(directory: String) -> AsyncStream<Void> {
    AsyncStream(bufferingPolicy: .bufferingNewest(1)) { continuation in
      let watch = ChangeSource(directory) { continuation.yield() }
      continuation.onTermination = { _ in watch.end() }
    }
  }
}

/// Waits for a watcher on a queue of its own, so that no thread of the program is held up.
private final class ChangeSource: @unchecked Sendable {
  private let queue = DispatchQueue(label: "hypertools.store-changes")
  // These belong to the queue.
  private let watcher: StoreWatcher
  private var sources: [any DispatchSourceProtocol] = []

  init(_ directory: String, _ report: @escaping @Sendable () -> Void) {
    watcher = StoreWatcher(directory: directory)
    let timer = DispatchSource.makeTimerSource(queue: queue)
    let interval = DispatchTimeInterval.milliseconds(StoreWatcher.pollMilliseconds)
    timer.schedule(deadline: .now() + interval, repeating: interval)
    timer.setEventHandler { [unowned self] in
      // This also begins to watch a store that was created meanwhile.
      if watcher.wait(timeoutMilliseconds: 0) { report() }
    }
    sources = [timer]
    if watcher.fileDescriptor >= 0 {
      let notification = DispatchSource.makeReadSource(fileDescriptor: watcher.fileDescriptor, queue: queue)
      notification.setEventHandler { [unowned self] in
        watcher.drain()
        report()
      }
      sources.append(notification)
    }
    for source in sources { source.resume() }
  }

  /// Stops. The object stays alive until no event can arrive any more, and closes its files then.
  func end() {
    queue.async { [self] in
      for source in sources { source.cancel() }
      queue.async { [self] in sources = [] }
    }
  }
}
