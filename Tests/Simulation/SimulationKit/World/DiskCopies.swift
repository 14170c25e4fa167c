import Corestore
import Hypercore
import RegistryNode
import TestSupport

/// The faults in which an older copy of an indexer's disk starts on a machine that has rebooted: in place of the original
/// (`rollback`), or beside it (`clone`). The member stays trusted, so the ``Checker`` allows no second history of its log.
///
/// That is promised only while a peer that has the end of the log answers in time. So all other faults pause meanwhile.
final class DiskCopies {
  private(set) var isBusy = false
  private unowned let world: World
  private var generator: SeededGenerator

  private static let second: UInt64 = 1_000_000

  init(_ world: World, _ generator: SeededGenerator) { (self.world, self.generator) = (world, generator) }

  private func seconds(_ range: Range<UInt64>) -> UInt64 {
    .random(in: range.lowerBound * Self.second..<range.upperBound * Self.second, using: &generator)
  }

  /// Copies the disk now, and uses the copy when the node has gone on for a while, and all peers have its log.
  func begin(with node: SimulatedNode, asClone: Bool) {
    let image = node.disk.image()
    world.note("the disk of \(node.name) is copied")
    isBusy = true
    world.scheduler.after(seconds(2..<12)) { [self] in
      when(within: 40, { [self] in try isSettled(node) }) { [self] isSettled in
        guard isSettled else { return isBusy = false }
        world.faults.count(asClone ? "clone" : "rollback")
        try asClone ? clone(node, image) : rollBack(node, image)
      }
    }
  }

  /// Whether the node is connected with all others, and they have all of its log.
  private func isSettled(_ node: SimulatedNode) throws -> Bool {
    guard let process = node.process, let key = node.localKey else { return false }
    return try world.trusted.allSatisfy { other in
      other.process?.node.logState == .active
        && (other === node || process.driver.cards.isOpen(with: other.publicKey))
        && other.process?.driver.cards.presence(of: key, now: other.milliseconds) == .up
    } && world.faults.areKnown(key)
  }

  private func rollBack(_ node: SimulatedNode, _ image: MemoryStorage) throws {
    node.stop(isPowerCut: false)
    node.disk.restore(image)
    if world.noticesReboots { node.reboot() }
    node.dialsAll = true
    world.note("\(node.name) is rolled back")
    world.checker.wiped(node)
    world.versions.replacedDisk(of: node)
    world.models.forgetDrives(of: node)
    // After a short time, the peers take it for a clone, and isolate it at first.
    world.scheduler.after(seconds(0..<20)) { [self] in
      if !node.isRunning {
        for other in world.running { other.isPaused = true }
        world.scheduler.after(seconds(0..<3)) { [self] in for other in world.running { other.isPaused = false } }
        try node.start()
        world.load.write(at: node)
      }
      when(within: 120, { node.process?.node.logState == .active }) { [self] isActive in
        guard isActive else { throw Violation("\(node.name) does not recover\n" + (try Agreement(world).standing())) }
        isBusy = false
      }
    }
  }

  private func clone(_ node: SimulatedNode, _ image: MemoryStorage) throws {
    let clone = SimulatedNode(cloning: node, index: 1_000 + world.clones.count, seed: generator.next())
    clone.disk.restore(image)
    world.clones.append(clone)
    try clone.start()
    world.load.write(at: clone)
    when(within: 30, { clone.process?.node.logState == .refused }) { [self] isRefused in
      guard isRefused else { throw Violation("\(clone.name), a clone of \(node.name), is not refused") }
      clone.stop(isPowerCut: false)
      isBusy = false
    }
  }

  /// Calls `body` with true as soon as the condition holds, or with false when the time is over.
  private func when(within limit: UInt64, _ isSo: @escaping () throws -> Bool, _ body: @escaping (Bool) throws -> Void)
  {
    let end = world.scheduler.now + limit * Self.second
    func look() throws {
      if try isSo() { return try body(true) }
      guard world.scheduler.now < end else { return try body(false) }
      world.scheduler.after(100_000, look)
    }
    world.scheduler.after(0, look)
  }
}
