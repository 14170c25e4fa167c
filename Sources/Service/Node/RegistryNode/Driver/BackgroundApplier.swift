package import Autobase

/// Hands the ``LongWork`` of a node to a worker, so that the event loop goes on answering.
///
/// The worker has its own connection to the store, and acts as another process would. Its owner gives it a thread; the
/// simulation gives it a later moment.
package final class BackgroundApplier {
  /// Work on more log entries than this moves to the background. Applying this many takes some tenths of a second.
  package static let usualLimit = 2_000

  private let driver: NodeDriver
  private let limit: Int
  private let startWorker: (LongWork) -> Void
  private var isWorking = false

  /// - Parameter startWorker: has ``perform(_:at:)`` run elsewhere, and then ``finish(with:)`` on the event loop.
  package init(_ driver: NodeDriver, limit: Int = usualLimit, startWorker: @escaping (LongWork) -> Void) {
    self.driver = driver
    self.limit = limit
    self.startWorker = startWorker
  }

  /// Starts a worker if the base has long work waiting. Call it after each step of the node.
  package func startPendingWork() {
    let base = driver.node.base
    switch base.delegation {
    case .never:
      // A node with a problem takes its steps itself, since only then does it get their errors.
      let isHealthy = driver.problem == nil && base.obstacle == nil
      if isHealthy { base.delegation = .above(limit) }
    case .above: break
    case .waiting(let work):
      guard !isWorking else { return }
      isWorking = true
      startWorker(work)
    }
  }

  /// Does the work. Call it at the worker.
  ///
  /// - Parameter open: opens the node on the worker's own connection to the store, with `Applier.stage`.
  /// - Returns: nil if the work has failed, or there was nothing to do.
  package static func perform(_ work: LongWork, at open: () throws -> RegistryNode) -> LongWork.Result? {
    // After a failure, the node repeats the work itself in its next step, and so gets the error.
    try? withExtendedLifetime(open()) { try $0.base.perform(work) }
  }

  /// Takes the worker's result. The driver must advance afterwards.
  package func finish(with result: LongWork.Result?) {
    assert(isWorking, "Only a worker that was started has a result")
    isWorking = false
    driver.node.base.resume(after: result)
    if result != nil { startPendingWork() }
  }
}
