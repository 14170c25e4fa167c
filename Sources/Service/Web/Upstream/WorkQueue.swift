import Pipelines
import Synchronization

/// Starts jobs in the order of their arrival, on a limited number of threads.
package final class WorkQueue: Sendable {
  package typealias Job = @Sendable () -> Void

  private let width: Int
  private let state = Mutex((jobs: [Job](), threadCount: 0))

  package init(width: Int) { self.width = width }

  package var waitingCount: Int { state.withLock { $0.jobs.count } }

  package func add(_ job: @escaping Job) throws {
    try state.withLock { state in
      if state.threadCount < width {
        try WorkerThread.detach { [self] in while let job = next() { job() } }
        state.threadCount += 1
      }
      state.jobs.append(job)
    }
  }

  private func next() -> Job? {
    state.withLock { state in
      guard state.jobs.isEmpty else { return state.jobs.removeFirst() }
      state.threadCount -= 1
      return nil
    }
  }
}
