import Corestore
import Pipelines
import Synchronization

/// One run of a scheduled job, on a thread of its own. Nothing waits for that thread, since a mount may hang.
final class JobRun: Sendable {
  /// When the run began, in milliseconds since 1970.
  let time = SystemClock.milliseconds()
  private let start = ContinuousClock.now
  private let result = Mutex<JobResult?>(nil)

  init(_ body: @escaping @Sendable () -> JobResult?) {
    do { try WorkerThread.detach { [self] in finish(body() ?? JobResult()) } } catch {
      finish(JobResult(failure: "\(error)"))
    }
  }

  private func finish(_ outcome: JobResult) { result.withLock { $0 = outcome } }

  /// Nil while the job runs.
  var outcome: JobResult? { result.withLock { $0 } }

  func hasTaken(milliseconds: UInt64) -> Bool { .now >= start + .milliseconds(milliseconds) }
}
