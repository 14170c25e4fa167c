internal import Glibc

/// A thread that runs one closure.
///
/// Until the closure ends, the values that it holds belong to the thread. Values that both sides use are in a
/// ``Monitor``, or are safe to share by themselves.
package struct WorkerThread {
  private final class Body {
    let run: () -> Void
    init(_ run: @escaping () -> Void) { self.run = run }
  }

  private var handle = pthread_t()

  /// Starts a thread that must be joined.
  ///
  /// - Parameter stackByteCount: the size of its stack; nil for the system's default.
  init(stackByteCount: Int? = nil, _ run: @escaping () -> Void) throws(WorkerThreadError) {
    // Allocated, not initialized: several C modules bring this type, and its initializer would belong to one of them.
    let attributes = UnsafeMutablePointer<pthread_attr_t>.allocate(capacity: 1)
    pthread_attr_init(attributes)
    defer {
      pthread_attr_destroy(attributes)
      attributes.deallocate()
    }
    if let stackByteCount { pthread_attr_setstacksize(attributes, stackByteCount) }
    let body = Unmanaged.passRetained(Body(run))
    let code = pthread_create(
      &handle, attributes,
      { body in
        if let body { Unmanaged<Body>.fromOpaque(body).takeRetainedValue().run() }
        return nil
      }, body.toOpaque())
    guard code != 0 else { return }
    body.release()
    throw WorkerThreadError(code: code)
  }

  /// A thread that the program needs: if it cannot start, the program ends.
  static func required(_ run: @escaping () -> Void) -> WorkerThread {
    do { return try WorkerThread(run) } catch { fatalError("\(error)") }
  }

  /// Runs `body` on a thread that nothing waits for.
  package static func detach(
    stackByteCount: Int? = nil, _ body: @escaping @Sendable () -> Void
  ) throws(WorkerThreadError) {
    pthread_detach(try WorkerThread(stackByteCount: stackByteCount, body).handle)
  }

  /// Waits until the closure has ended.
  func join() { pthread_join(handle, nil) }
  func detach() { pthread_detach(handle) }
}

/// The system has no room for another thread.
package struct WorkerThreadError: Error, CustomStringConvertible {
  package let code: Int32

  package var description: String { "cannot start a thread: \(String(cString: strerror(code)))" }
}
