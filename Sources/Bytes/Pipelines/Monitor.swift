internal import Glibc

/// A state that threads share: one thread at a time reads or changes it, and others can wait for a change.
///
/// The standard library's lock cannot wait for a change.
package final class Monitor<State>: @unchecked Sendable {
  private var state: State
  private let lock = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
  private let changed = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)

  package init(_ state: State) {
    self.state = state
    pthread_mutex_init(lock, nil)
    var attributes = pthread_condattr_t()
    pthread_condattr_init(&attributes)
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
    pthread_cond_init(changed, &attributes)
  }

  deinit {
    pthread_mutex_destroy(lock)
    pthread_cond_destroy(changed)
    lock.deallocate()
    changed.deallocate()
  }

  /// Waits until `isReady` accepts the state, changes it, and wakes all waiting threads.
  ///
  /// - Parameter isReady: the condition to wait for. By default the change happens at once.
  package func change<R>(
    when isReady: (State) -> Bool = { _ in true }, _ body: (inout State) throws -> R
  ) rethrows -> R {
    pthread_mutex_lock(lock)
    defer {
      pthread_cond_broadcast(changed)
      pthread_mutex_unlock(lock)
    }
    while !isReady(state) { pthread_cond_wait(changed, lock) }
    return try body(&state)
  }

  /// Waits until `isReady` accepts the state, or the time has passed, and returns the state.
  package func wait(milliseconds: UInt64 = 0, until isReady: (State) -> Bool = { _ in true }) -> State {
    var end = timespec()
    clock_gettime(CLOCK_MONOTONIC, &end)
    let nanoseconds = end.tv_nsec + Int(milliseconds % 1_000) * 1_000_000
    end = timespec(
      tv_sec: end.tv_sec + Int(milliseconds / 1_000) + nanoseconds / 1_000_000_000, tv_nsec: nanoseconds % 1_000_000_000
    )
    pthread_mutex_lock(lock)
    defer { pthread_mutex_unlock(lock) }
    while !isReady(state), pthread_cond_timedwait(changed, lock, &end) == 0 {}
    return state
  }
}
