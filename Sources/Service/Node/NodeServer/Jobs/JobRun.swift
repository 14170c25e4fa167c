import Corestore
import Pipelines
import Synchronization

/// One run of a scheduled job, on a thread of its own. Nothing waits for that thread, since a mount may hang.
final class JobRun: Sendable {
  enum Outcome: Equatable {
    case success
    case failure(String)
    /// A failure that only the operator can end.
    case unusableFolder(String)
  }

  /// When the run began, in milliseconds since 1970.
  let time = SystemClock.milliseconds()
  private let start = ContinuousClock.now
  private let result = Mutex<Outcome?>(nil)

  init(_ body: @escaping @Sendable () -> Outcome?) {
    do { try WorkerThread.detach { [self] in finish(body() ?? .success) } } catch { finish(.failure("\(error)")) }
  }

  private func finish(_ outcome: Outcome) { result.withLock { $0 = outcome } }

  /// Nil while the job runs.
  var outcome: Outcome? { result.withLock { $0 } }

  func hasTaken(milliseconds: UInt64) -> Bool { .now >= start + .milliseconds(milliseconds) }
}
