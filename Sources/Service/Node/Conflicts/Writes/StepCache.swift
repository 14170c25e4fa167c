import Database
import Hypercore

/// The writes of the steps that were read last.
final class StepCache {
  let order: any SignedOrder
  let standings: WriteStandings
  private var steps: [UInt64: StepWrites] = [:]
  private var size = 0
  /// The view by which they were read. A later one may have another definition.
  private weak var view: DatabaseView?

  private static let maximumSize = 16 << 20

  init(_ order: any SignedOrder) { (self.order, standings) = (order, WriteStandings(order)) }

  func writes(of step: OrderStep) throws -> StepWrites {
    if view !== order.view || size > Self.maximumSize { (steps, size, view) = ([:], 0, order.view) }
    if let known = steps[step.before.place] { return known }
    let read = try StepWrites(step, in: order)
    steps[step.before.place] = read
    // Roughly what they take in memory.
    size += read.writes.reduce(2_000 + read.records.count * 1_000) { $0 + 2 * $1.message.count }
    return read
  }

  func writes(after place: UInt64) throws -> StepWrites {
    if view === order.view, let known = steps[place] { return known }
    guard let step = try order.step(after: order.state(atMost: place)) else { throw LogError.notStored }
    return try writes(of: step)
  }
}
