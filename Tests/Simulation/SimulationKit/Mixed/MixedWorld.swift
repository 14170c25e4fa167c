import Autobase
import Registry
import RegistryNode
import TestSupport

/// Three indexers, of which one has only the reference's rules, like a node of the workshop, and another one is down. Every
/// burst of writes must be signed without a further write (docs/internals/simulation.md).
package final class MixedWorld {
  package let world: World
  private var generator: SeededGenerator

  private static let burstCount = 12
  /// The `ackInterval` of the workshop.
  private static let intervalMilliseconds: UInt64 = 10

  package init(seed: UInt64) {
    generator = SeededGenerator(seed: seed)
    world = World(WorldSettings(seed: seed, minutes: 0, faults: [], syncsEachCommit: true))
    (world.foreigner, world.isTimed) = (1 + Int(seed % 2), true)
  }

  /// - Returns: one line about the run.
  /// - Throws: ``Violation``, or an unexpected error of a node.
  package func run() throws -> String {
    scheduleCheck()
    try world.found()
    try world.scheduler.run(until: world.scheduler.now + 3_000_000)
    let trip: UInt64 = pick(0, 4, 20, 100)
    for a in world.nodes.indices {
      for b in 0..<a { world.network.distances[[a, b]] = trip * 500 }
    }
    let ours = world.nodes.filter { $0.index != world.foreigner }
    let down = pick(ours[0], ours[1])
    down.stop(isPowerCut: pick(false, true))
    let times = try (0..<Self.burstCount).map { _ in try burst() }.sorted()
    try down.start()
    try world.wait(seconds: 120, "all nodes agree") { try Agreement(world).isReached() }
    return "\(trip) ms, \(times.count) bursts signed in \(times[times.count / 2]) ms (most \(times[times.count - 1]))"
  }

  /// Makes a few puts at one of the running nodes or at both.
  ///
  /// - Returns: the milliseconds from the last put until both nodes have all puts signed.
  private func burst() throws -> UInt64 {
    let running = world.running
    let writers = pick([running[0]], [running[1]], running)
    var expected = world.load.acknowledged.count
    for number in 0..<pick(1, 2, 3) {
      if number > 0 { try world.scheduler.run(until: world.scheduler.now + pick(5_000, 15_000, 50_000)) }
      for node in writers { world.load.write(at: node) }
      expected += writers.count
    }
    let start = world.scheduler.now
    try world.wait(seconds: 1, every: 5_000, "\(expected) puts are signed") {
      try world.load.acknowledged.count == expected
        && running.allSatisfy { node in
          guard let member = node.process?.node, case let view = try member.base.view(RegistryView.name) else {
            return false
          }
          return try view.signedLength == view.length && member.entryCount() == expected
        }
    }
    let milliseconds = (world.scheduler.now - start) / 1_000
    try world.scheduler.run(until: world.scheduler.now + pick(0, 30_000, 300_000))
    return milliseconds
  }

  /// Has the foreign indexer check at random times whether the shared rules ask for its vote. It knows no other reason.
  private func scheduleCheck() {
    let interval = Self.intervalMilliseconds * 1_000
    world.scheduler.after(.random(in: interval..<2 * interval, using: &generator)) { [unowned self] in
      world.nodes.first { $0.index == world.foreigner }?.post("checks", isRoutine: true) { process in
        // While the worker has the base, the next check tries again.
        if (try? process.node.base.acknowledge()) == true { process.driver.committed(at: process.now) }
      }
      scheduleCheck()
    }
  }

  private func pick<T>(_ values: T...) -> T { values[Int.random(in: values.indices, using: &generator)] }
}
