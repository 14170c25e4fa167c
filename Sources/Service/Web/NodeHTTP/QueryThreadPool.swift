import DequeModule
import Pipelines

/// The threads on which ``HTTPHandler`` runs queries of the index, so that they do not block the event loop.
final class QueryThreadPool {
  /// With two threads, one can serve pages while the other runs a long search.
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
