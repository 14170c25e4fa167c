import Autobase
import Corestore
import Hypercore

/// Batches of writes that are committed, and not on disk yet. Another thread waits for that, so the node can decode, apply
/// and hash the next batch meanwhile. Nobody learns of them before: anything else that uses the store waits for the disk first.
final class PendingWrites: @unchecked Sendable {
  typealias Answer = (request: RequestScheduler.Request, result: RequestScheduler.Answer)

  /// The smallest batch to sync in the background. A smaller one rarely has a successor, and a handoff only delays it.
  private static let leastCount = 8
  /// How many writes the driver is told of together. Telling it stalls the node until the newest batch is on disk.
  private static let untoldLimit = 192

  private let node: RegistryNode
  private let execute: @Sendable (@escaping @Sendable () -> Void) -> Void
  private let reply: ([Answer]) -> Void
  private let tell: ([Outcome]) -> Void
  private lazy var sync = BackgroundSync(node.store)
  private var batches: [[Answer]] = []
  private var untold: [Outcome] = []

  init(
    _ node: RegistryNode, execute: @escaping @Sendable (@escaping @Sendable () -> Void) -> Void,
    reply: @escaping ([Answer]) -> Void, tell: @escaping ([Outcome]) -> Void
  ) {
    (self.node, self.execute, self.reply, self.tell) = (node, execute, reply, tell)
  }

  var callCount: Int { batches.reduce(0) { $0 + $1.count } }

  /// Whether these calls may be committed ahead of the disk. Other stages would show them at once. Among other members, each vote
  /// waits for the disk in between, and smaller batches only cause more votes.
  func takes(_ calls: some Collection<RegistryService.Call>) -> Bool {
    let base = node.base
    return (calls.count >= Self.leastCount || !batches.isEmpty) && !base.isPassive && base.info.members == 1
      && calls.allSatisfy(\.writes) && sync != nil
  }

  /// Whether to split `count` calls into two batches. Otherwise callers that await all answers leave nothing to
  /// overlap.
  func halves(_ count: Int) -> Bool { batches.isEmpty && count >= 4 * Self.leastCount }

  /// - Parameter outcomes: those of all calls, also of the suspended ones, which are not in `batch`.
  func add(_ batch: [Answer], of outcomes: [Outcome]) {
    batches.append(batch)
    untold += outcomes
    sync?.start { [self] outcome in execute { [self] in finish(outcome) } }
  }

  private func finish(_ outcome: BackgroundSync.Outcome) {
    var batch = batches.removeFirst()
    do { try sync?.finish(outcome) } catch {
      batch = batch.map { ($0.request, $0.result.flatMap { _ in .failure(RegistryFailure(error)) }) }
      untold.append(.failed(RegistryFailure(error)))
    }
    reply(batch)
    if batches.isEmpty || untold.count - callCount >= Self.untoldLimit {
      tell(exchange(&untold, with: []))
    }
  }
}
