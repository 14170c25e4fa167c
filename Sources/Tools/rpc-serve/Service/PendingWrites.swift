import Autobase
import Corestore
import DequeModule
import Hypercore
import NodeToolKit
import RegistryNode
import Transport

/// Batches of writes that are committed, and not on disk yet. Another thread waits for that, so the event loop can decode, apply
/// and hash the next batch meanwhile. Nobody learns of them before: anything else that uses the store waits for the disk first.
///
/// Use it only on the event loop.
final class PendingWrites: @unchecked Sendable {
  typealias Answer = (late: NodeCalls.LateCall, result: Result<[UInt8], RegistryFailure>)

  /// With fewer calls there is hardly a next batch, and waking two threads only delays them.
  private static let leastCount = 8
  /// Readers hear of so many writes together, since telling them waits for the newest batch.
  private static let untoldLimit = 192

  private let host: NodeHost
  private let loop: TransportLoop
  private let reply: ([Answer]) -> Void
  private lazy var sync = BackgroundSync(host.node.store)
  private var batches: Deque<[Answer]> = []
  private var untold: [Result<[UInt8], RegistryFailure>] = []

  init(_ host: NodeHost, on loop: TransportLoop, reply: @escaping ([Answer]) -> Void) {
    (self.host, self.loop, self.reply) = (host, loop, reply)
  }

  var callCount: Int { batches.reduce(0) { $0 + $1.count } }

  /// Whether these calls may be committed ahead of the disk. Other stages would show them at once. Among other members, each vote
  /// waits for the disk in between, and smaller batches only cause more votes.
  func takes(_ calls: some Collection<RegistryService.Call>) -> Bool {
    let base = host.node.base
    return (calls.count >= Self.leastCount || !batches.isEmpty) && !base.isPassive && base.info.members == 1
      && calls.allSatisfy(\.writes) && sync != nil
  }

  /// Whether to make two batches of so many calls. Callers that wait for all their answers would otherwise never send a next one.
  func halves(_ count: Int) -> Bool { batches.isEmpty && count >= 4 * Self.leastCount }

  /// - Parameter results: those of all calls, also of the postponed ones, which are not in `batch`.
  func add(_ batch: [Answer], of results: [Result<[UInt8], RegistryFailure>]) {
    batches.append(batch)
    untold += results
    sync?.start { [self] outcome in loop.execute { [self] in finish(outcome) } }
  }

  private func finish(_ outcome: BackgroundSync.Outcome) {
    var batch = batches.removeFirst()
    do { try sync?.finish(outcome) } catch {
      batch = batch.map { ($0.late, $0.result.flatMap { _ in .failure(RegistryFailure(error)) }) }
      untold.append(.failure(RegistryFailure(error)))
    }
    reply(batch)
    if batches.isEmpty || untold.count - callCount >= Self.untoldLimit {
      host.answered(exchange(&untold, with: []).map { (true, $0) })
    }
  }
}
