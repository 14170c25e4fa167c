import Autobase
import Corestore
import Pipelines
import Registry
import RegistryNode
import Synchronization
import Transport

/// Runs each work of a ``BackgroundApplier`` on a thread of its own.
final class ApplierThread: Sendable {
  private let directory: String
  private let programs: @Sendable (Corestore) -> (any OperationPrograms)?
  /// Nil after ``stop()``, so that the worker schedules nothing on a loop that has shut down.
  private let loop: Mutex<TransportLoop?>
  private let onEnd: @Sendable (LongWork.Result?) -> Void

  /// - Parameter onEnd: gets each result, on the event loop.
  init(
    directory: String, programs: @escaping @Sendable (Corestore) -> (any OperationPrograms)?, on loop: TransportLoop,
    onEnd: @escaping @Sendable (LongWork.Result?) -> Void
  ) {
    self.directory = directory
    self.programs = programs
    self.loop = Mutex(loop)
    self.onEnd = onEnd
  }

  func start(_ work: LongWork) {
    do {
      try WorkerThread.detach { [self] in report(BackgroundApplier.perform(work, at: openNode)) }
    } catch {
      // The system has no thread left, so the node does the work itself.
      report(nil)
    }
  }

  /// Stops reporting results. Work in progress continues, as if another process were doing it.
  func stop() { loop.withLock { $0 = nil } }

  private func openNode() throws -> RegistryNode {
    let store = try Corestore(directory: directory, options: StoreOptions(create: false))
    return try RegistryNode(store, bootstrap: nil, founding: nil, programs: programs(store), applier: .stage)
  }

  private func report(_ result: LongWork.Result?) {
    loop.withLock { $0?.execute { [onEnd] in onEnd(result) } }
  }
}
