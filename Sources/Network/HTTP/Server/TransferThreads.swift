import DequeModule
import NIOCore
import Pipelines
import Synchronization

/// The threads on which transfers that only read take turns. More of them would only take memory, unless all wait for something.
final class TransferThreads: Sendable {
  typealias Job = @Sendable () -> Void

  private struct State {
    /// They alternate, so that a short request does not wait for a turn of each download.
    var (new, resumed) = (Deque<Job>(), Deque<Job>())
    var (threadCount, takenCount) = (0, 0)
    var isWatched = false

    var waitingCount: Int { new.count + resumed.count }
  }

  private static let usualCount = 16
  /// More threads start when none has taken a job for this time.
  private static let patience = TimeAmount.milliseconds(100)

  private let state = Mutex(State())
  private let loop: any EventLoop

  init(on loop: any EventLoop) { self.loop = loop }

  /// Whether a job waits for a thread.
  var isCrowded: Bool { state.withLock { $0.waitingCount > 0 } }

  func add(isNew: Bool, _ job: @escaping Job) {
    let hasRoom = state.withLock { state in
      if isNew { state.new.append(job) } else { state.resumed.append(job) }
      return state.threadCount < Self.usualCount
    }
    if !hasRoom || !start() { watch() }
  }

  private func start() -> Bool {
    state.withLock { $0.threadCount += 1 }
    if (try? WorkerThread.detach { [self] in while let job = take() { job() } }) != nil { return true }
    state.withLock { $0.threadCount -= 1 }
    return false
  }

  private func take() -> Job? {
    state.withLock { state in
      state.takenCount += 1
      let job = state.takenCount.isMultiple(of: 2) ? state.new.popFirst() : nil
      if let job = job ?? state.resumed.popFirst() ?? state.new.popFirst() { return job }
      state.threadCount -= 1
      return nil
    }
  }

  private func watch() {
    let before: Int? = state.withLock { state in
      guard !state.isWatched, state.waitingCount > 0 else { return nil }
      state.isWatched = true
      return state.takenCount
    }
    guard let before else { return }
    loop.scheduleTask(in: Self.patience) { [self] in
      let stuckCount = state.withLock { state in
        state.isWatched = false
        return state.takenCount == before ? state.waitingCount : 0
      }
      for _ in 0..<min(stuckCount, Self.usualCount) { _ = start() }
      watch()
    }
  }
}
