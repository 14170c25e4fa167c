import Autobase
import Corestore
import Pipelines
import Registry
import RegistryNode
import Synchronization
import Transport

/// Does the ``LongWork`` of a node on a thread of its own, so that the event loop goes on answering.
final class BackgroundApplier: @unchecked Sendable {
  /// Work on more log entries than this moves to the background. Applying this many takes some tenths of a second.
  private static let limit = 2_000

  private let driver: NodeDriver
  private let directory: String
  private let programs: @Sendable (Corestore) -> (any OperationPrograms)?
  /// Nil after ``stop()``, so that the worker schedules nothing on a loop that has shut down.
  private let loop: Mutex<TransportLoop?>
  private let onEnd: () -> Void
  private var isWorking = false

  /// - Parameter onEnd: lets the driver take its next step.
  init(
    _ driver: NodeDriver, directory: String, programs: @escaping @Sendable (Corestore) -> (any OperationPrograms)?,
    on loop: TransportLoop, onEnd: @escaping () -> Void
  ) {
    (self.driver, self.directory, self.programs, self.onEnd) = (driver, directory, programs, onEnd)
    self.loop = Mutex(loop)
  }

  /// Stops reporting results. Work in progress continues, as if another process were doing it.
  func stop() { loop.withLock { $0 = nil } }

  /// Starts a worker if the base has long work waiting. ``NodeHost`` calls it in each tick.
  func startPendingWork() {
    let base = driver.node.base
    switch base.delegation {
    case .never where driver.problem == nil && base.obstacle == nil: base.delegation = .above(Self.limit)
    case .waiting(let work) where !isWorking:
      isWorking = true
      do { try WorkerThread.detach { [self] in end(try? perform(work)) } } catch { end(nil) }
    default: break
    }
  }

  private func perform(_ work: LongWork) throws -> LongWork.Result? {
    let store = try Corestore(directory: directory, options: StoreOptions(create: false))
    let node = try RegistryNode(store, bootstrap: nil, founding: nil, programs: programs(store), applier: .stage)
    return try withExtendedLifetime(node) { try $0.base.perform(work) }
  }

  private func end(_ result: LongWork.Result?) {
    loop.withLock { $0?.execute { [self] in resume(after: result) } }
  }

  private func resume(after result: LongWork.Result?) {
    isWorking = false
    driver.node.base.resume(after: result)
    // After a failure, the node repeats the work itself in its next step, and so gets the error.
    if result != nil { startPendingWork() }
    onEnd()
  }
}
