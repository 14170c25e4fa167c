import Autobase
import Corestore
import Pipelines
import RegistryNode
import RegistryToolKit
import Transport

/// Does the ``LongWork`` of a node on a thread of its own, so that the event loop goes on answering.
///
/// Use it only on the event loop.
final class Deputy: @unchecked Sendable {
  /// So many log entries take some tenths of a second.
  private static let limit = 2_000

  private let driver: NodeDriver
  private let directory: String
  private let loop: TransportLoop
  private let onEnd: () -> Void
  private var isWorking = false

  /// - Parameter onEnd: lets the driver take its next step.
  init(_ driver: NodeDriver, directory: String, on loop: TransportLoop, onEnd: @escaping () -> Void) {
    (self.driver, self.directory, self.loop, self.onEnd) = (driver, directory, loop, onEnd)
  }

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
    return try withExtendedLifetime(RegistryNode.forTool(store, applier: .stage)) { try $0.base.perform(work) }
  }

  private func end(_ result: LongWork.Result?) {
    loop.execute { [self] in
      isWorking = false
      driver.node.base.resume(after: result)
      // Otherwise the node takes the step itself, and so learns what is wrong.
      if result != nil { look() }
      onEnd()
    }
  }
}
