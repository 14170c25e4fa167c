import DequeModule
import Pipelines

/// The threads that answer from the index, so that the event loop does not. Use it only on the event loop.
final class QueryThreadPool {
  /// One can answer pages while the other one searches.
  private static let count = 2

  private let jobs = Monitor(Deque<@Sendable () -> Void>())
  private var startedCount = 0

  func add(_ job: @escaping @Sendable () -> Void) {
    if startedCount < Self.count, (try? WorkerThread.detach { [jobs] in Self.work(jobs) }) != nil { startedCount += 1 }
    if startedCount == 0 { job() } else { jobs.change { $0.append(job) } }
  }

  private static func work(_ jobs: Monitor<Deque<@Sendable () -> Void>>) {
    while true { jobs.change(when: { !$0.isEmpty }) { $0.removeFirst() }() }
  }
}
