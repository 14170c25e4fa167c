import Autobase
import Corestore
import Pipelines
import Registry
import RegistryNode
import Synchronization
import Transport

/// Does the ``LongWork`` of a node on a thread of its own, so that the event loop goes on answering.
///
/// Use it only on the event loop.
final class BackgroundApplier: @unchecked Sendable {
  /// So many log entries take some tenths of a second.
  private static let limit = 2_000

  private let driver: NodeDriver
  private let directory: String
  private let programs: @Sendable (Corestore) -> (any OperationPrograms)?
  /// Nil once the loop ends.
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

  /// Work that has begun goes on as that of another process would, and nobody hears of its end.
  func dismiss() { loop.withLock { $0 = nil } }

  /// Call it after each step of the node.
  func look() {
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
    // Otherwise the node takes the step itself, and so learns what is wrong.
    if result != nil { look() }
    onEnd()
  }
}
