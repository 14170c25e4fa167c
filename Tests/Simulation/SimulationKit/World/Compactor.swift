import Autobase
import Corestore
import Hypercore
import NodeAdmin
import Registry
import RegistryNode
import TestSupport

/// Simulates an operator who runs `compact --drop-hashes` every few seconds: at one node, at all nodes, or at all nodes
/// but one that is down. A node that has slept past the cut then finds no peer that can prove the new heads from its own.
///
/// The operator acts beside the ``FaultPlan``, with a generator of its own.
final class Compactor {
  private unowned let world: World
  private var generator: SeededGenerator
  private var endTime: UInt64 = 0

  private static let second: UInt64 = 1_000_000

  init(_ world: World, _ generator: SeededGenerator) {
    self.world = world
    self.generator = generator
  }

  func begin(until end: UInt64) {
    endTime = end
    next()
  }

  private func random(_ range: Range<UInt64>) -> UInt64 { .random(in: range, using: &generator) }

  private func next() {
    world.scheduler.after(random(3 * Self.second..<25 * Self.second)) { [self] in
      guard world.scheduler.now < endTime else { return }
      if !world.diskCopies.isBusy { try act() }
      next()
    }
  }

  /// Runs `body` after a random number of microseconds, unless the faults have ended or pause by then.
  /// Both of those start all nodes, so a skipped start leaves no node down.
  private func later(_ delay: Range<UInt64>, _ body: @escaping () throws -> Void) {
    world.scheduler.after(random(delay)) { [self] in
      if world.scheduler.now < endTime, !world.diskCopies.isBusy { try body() }
    }
  }

  private func act() throws {
    let running = world.trusted.filter(\.isRunning)
    guard let node = running.randomElement(using: &generator) else { return }
    switch random(0..<4) {
    case 0: compact(node)
    case 1: running.forEach(compact)
    default:
      // A second sleeper would usually stop the signing, and then no cut could pass the first sleeper.
      guard running.count == world.trusted.count else { return running.forEach(compact) }
      try compactAll(without: node)
    }
  }

  /// Stops a node, lets the others go on and compact, and starts the node again.
  private func compactAll(without sleeper: SimulatedNode) throws {
    let faults = world.settings.faults
    if faults.contains(.members), random(0..<3) == 0, try world.faults.changeMembers() { world.faults.count("members") }
    let length = try sleeper.process?.node.base.view(RegistryView.name).signedLength ?? 0
    sleeper.stop(isPowerCut: faults.contains(.power) && random(0..<2) == 0)
    compactOthers(than: sleeper, past: length, attempts: 4)
  }

  /// Compacts all nodes but the sleeper, and repeats that until their cuts are past the sleeper's view.
  private func compactOthers(than sleeper: SimulatedNode, past length: UInt64, attempts: Int) {
    later(3 * Self.second..<6 * Self.second) { [self] in
      let others = world.trusted.filter { $0 !== sleeper }
      others.forEach(compact)
      later(Self.second..<2 * Self.second) { [self] in
        guard !sleeper.isRunning else { return }
        let cuts = try others.compactMap { try $0.process?.node.base.view(RegistryView.name).cut.start }
        if cuts.min() ?? 0 > length {
          world.faults.count("overslept")
        } else if attempts > 1 {
          return compactOthers(than: sleeper, past: length, attempts: attempts - 1)
        }
        try sleeper.start()
        // A node takes over the heads of its peers in several commits, soon after its start.
        maybeCutPower(of: sleeper, within: Self.second / 4)
      }
    }
  }

  private func compact(_ node: SimulatedNode) {
    let changeCount = random(0..<2) == 0 ? 0 : random(0..<10)
    node.post("is asked to compact and to drop hashes") { [self] process in
      do {
        try compact(process, keeping: changeCount)
      } catch  where Self.isTemporary(error) {
        world.note("\(node.name) cannot compact now: \(error)")
      } catch {
        throw Violation("\(node.name) fails to compact: \(error)")
      }
      process.driver.committed(at: process.now)
      try StoreAudit(node).check("after a compaction")
      maybeCutPower(of: node, within: 2_000)
    }
  }

  /// The steps of the command, without the operations that rewrite old blocks.
  private func compact(_ process: NodeProcess, keeping changeCount: UInt64) throws {
    let name = process.owner.name
    if var plan = try process.compaction(keeping: changeCount, isForced: world.members.mayForceCompaction(at: process))
    {
      try plan.review()
      try plan.announce()
      world.faults.count("compact")
      world.note("\(name) deletes \(try plan.carryOut()) blocks before \(plan.cut.start)")
    }
    let removal = HashRemoval(process.node)
    guard try removal.dependentMembers().isEmpty else {
      return world.note("\(name) keeps its hashes for a member whose release it does not know")
    }
    let count = try removal.carryOut()
    world.note("\(name) deletes \(count) hashes")
    if count > 0 { world.faults.count("drop-hashes") }
  }

  /// Whether the command would ask to be run again after this error.
  private static func isTemporary(_ error: any Error) -> Bool {
    switch error {
    case is Compaction.Overtaken, StoreError.diskFull, LogError.blockNotAvailable: true
    default: false
    }
  }

  /// In a world with power cuts, one time in five, a node loses power and any number of its newest commits.
  private func maybeCutPower(of node: SimulatedNode, within microseconds: UInt64) {
    guard world.settings.faults.contains(.power), random(0..<5) == 0 else { return }
    later(1..<microseconds) { [self] in
      guard node.isRunning else { return }
      node.stop(isPowerCut: true)
      world.faults.count("power")
      try StoreAudit(node).check("after a power cut")
      later(Self.second..<5 * Self.second, node.start)
    }
  }
}
