#if canImport(Glibc)
internal import Glibc
#endif

/// Holds a value that cannot be copied, so that several owners can share it.
final class Box<Value: ~Copyable & Sendable>: Sendable {
  let value: Value
  init(_ value: consuming Value) { self.value = value }
}

package enum Priority {
  /// Lets the system run all other threads before this one.
  package static func giveWay() { _ = nice(15) }
}

final class Semaphore: Sendable {
  private nonisolated(unsafe) let handle: UnsafeMutablePointer<sem_t>

  init() {
    handle = .allocate(capacity: 1)
    sem_init(handle, 0, 0)
  }

  deinit {
    sem_destroy(handle)
    handle.deallocate()
  }

  func post() { sem_post(handle) }
  func wait() { while sem_wait(handle) != 0 && errno == EINTR {} }
}
