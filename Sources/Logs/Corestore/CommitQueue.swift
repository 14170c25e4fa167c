internal import Glibc
internal import Pipelines
internal import Synchronization

/// Lets many threads write to one store, and combines the commits of threads that write at the same time.
///
/// The queue has its own thread, which owns the store. It takes all waiting jobs, runs them in one write transaction,
/// and answers each caller once that transaction is on disk. So the more callers there are, the more of them share one
/// disk write.
///
/// A job that throws fails alone. The other jobs of its transaction then run again, each in its own transaction. So a
/// job may run more than once before its one answer, and must do nothing except read and write the store. When the
/// transaction itself cannot begin or commit, all of its jobs fail.
public final class CommitQueue: Sendable {
  /// The most jobs in one commit.
  public static let maximumGroupSize = 4096

  /// A function that reads and writes the store.
  public typealias Job = @Sendable (Corestore) throws -> Void

  private struct Entry: Sendable {
    let job: Job
    let done: @Sendable (Result<Void, any Error>) -> Void
  }

  private struct State: ~Copyable {
    var waiting: [Entry] = []
    var isClosed = false
  }

  private let state = Mutex(State())
  private let signal = Semaphore()
  private let ended = Semaphore()

  /// Opens the store in a directory on a new thread.
  ///
  /// - Throws: the error of opening the store.
  public convenience init(directory: String, options: StoreOptions = StoreOptions()) throws {
    try self.init { try Corestore(directory: directory, options: options) }
  }

  /// Calls `open` on a new thread, which then owns the store.
  public init(open: @escaping @Sendable () throws -> Corestore) throws {
    let opened = Mutex<Result<Void, any Error>?>(nil)
    let box = Box(opened)
    let isOpen = Semaphore()
    try start { [self] in
      let store: Corestore
      do { store = try open() } catch {
        box.value.withLock { $0 = .failure(error) }
        isOpen.post()
        return
      }
      box.value.withLock { $0 = .success(()) }
      isOpen.post()
      serve(store)
      ended.post()
    }
    isOpen.wait()
    try box.value.withLock { try $0?.get() }
  }

  private func start(_ body: @escaping @Sendable () -> Void) throws(StoreError) {
    do throws(WorkerThreadError) { try WorkerThread.detach(stackByteCount: 8 << 20, body) } catch {
      throw .system(path: "thread", operation: "start", detail: String(cString: strerror(error.code)))
    }
  }

  /// Runs a job. Calls `done` on the queue's thread once the changes are on disk or have failed.
  ///
  /// After ``close()``, `done` gets ``StoreError/closed``.
  public func submit(_ job: @escaping Job, done: @escaping @Sendable (Result<Void, any Error>) -> Void) {
    let isAccepted = state.withLock { state in
      if state.isClosed { return false }
      state.waiting.append(Entry(job: job, done: done))
      return true
    }
    if isAccepted { signal.post() } else { done(.failure(StoreError.closed)) }
  }

  /// Runs a job and waits until its changes are on disk.
  ///
  /// - Throws: the error of the job, an error of the storage, or ``StoreError/closed``.
  public func perform<R: Sendable>(_ job: @escaping @Sendable (Corestore) throws -> R) throws -> R {
    let result = Box(Mutex<Result<R, any Error>?>(nil))
    let answered = Semaphore()
    submit { store in
      let value = try job(store)
      result.value.withLock { $0 = .success(value) }
    } done: { outcome in
      if case .failure(let error) = outcome { result.value.withLock { $0 = .failure(error) } }
      answered.post()
    }
    answered.wait()
    guard let outcome = result.value.withLock({ $0 }) else { throw StoreError.closed }
    return try outcome.get()
  }

  /// Runs a job and waits, without blocking a thread, until its changes are on disk.
  ///
  /// - Throws: the error of the job, an error of the storage, or ``StoreError/closed``.
  public func run<R: Sendable>(_ job: @escaping @Sendable (Corestore) throws -> R) async throws -> R {
    try await withCheckedThrowingContinuation { continuation in
      let result = Box(Mutex<R?>(nil))
      submit { store in
        let value = try job(store)
        result.value.withLock { $0 = value }
      } done: { outcome in
        switch outcome {
        case .failure(let error): continuation.resume(throwing: error)
        case .success:
          if let value = result.value.withLock({ $0 }) {
            continuation.resume(returning: value)
          } else {
            continuation.resume(throwing: StoreError.closed)
          }
        }
      }
    }
  }

  /// Finishes the waiting jobs, then ends the thread and closes the store.
  public func close() {
    let wasOpen = state.withLock { state in
      defer { state.isClosed = true }
      return !state.isClosed
    }
    guard wasOpen else { return }
    signal.post()
    ended.wait()
  }

  // MARK: The thread

  private func serve(_ store: Corestore) {
    while true {
      signal.wait()
      let (group, isLast) = state.withLock { state in
        let count = min(state.waiting.count, Self.maximumGroupSize)
        let group = Array(state.waiting.prefix(count))
        state.waiting.removeFirst(count)
        if !state.waiting.isEmpty { signal.post() }
        return (group, state.isClosed && state.waiting.isEmpty)
      }
      if !group.isEmpty { commit(group, store) }
      if isLast { return }
    }
  }

  private func commit(_ group: [Entry], _ store: Corestore) {
    var hasJobFailed = false
    do {
      try store.write {
        for entry in group {
          do { try entry.job(store) } catch {
            hasJobFailed = true
            throw error
          }
        }
      }
      for entry in group { entry.done(.success(())) }
    } catch {
      // An error of the store itself would hit every job again, after the same wait. So do not retry them one by one.
      guard hasJobFailed, group.count > 1 else {
        for entry in group { entry.done(.failure(error)) }
        return
      }
      for entry in group { commit([entry], store) }
    }
  }
}
