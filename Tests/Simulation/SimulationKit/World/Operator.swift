import Autobase
import CompactEncoding
import Corestore
import Registry
import RegistryNode
import TestSupport

/// Simulates an operator, who adds and removes writers, and repeats each request until it has taken effect.
final class Operator {
  private unowned let world: World
  private var generator: SeededGenerator
  /// The requested changes in order: keys that must become indexers, and keys that must stop being writers.
  private var wishes: [(key: Fixed32, isMember: Bool)] = []
  /// All writers that were ever removed. What they write before they learn about it may be ignored.
  private(set) var removed: Set<Fixed32> = []
  /// Lost indexers whose votes are needed for a majority, and the node that must replace them.
  private var lostQuorum: (lost: Set<Fixed32>, node: SimulatedNode)?

  init(_ world: World, _ generator: SeededGenerator) {
    self.world = world
    self.generator = generator
  }

  /// Whether all requests have taken effect.
  var isIdle: Bool { wishes.isEmpty && lostQuorum == nil }

  /// Whether a node still follows indexers that were only taken for lost, and may sign a history of their own. Its compaction
  /// would delete writes that the other side has yet to order (docs/reference/recovery.md), so the operator runs none there.
  func isOnAbandonedSide(_ process: NodeProcess) -> Bool {
    guard let lost = lostQuorum?.lost else { return false }
    let running = world.trusted.filter { !$0.isLost }.compactMap(\.localKey).filter(lost.contains)
    return process.node.base.info.indexers.contains { running.contains($0.key) }
  }

  func add(_ key: Fixed32) throws { try wish(key, isMember: true) }

  /// Lets a node join with an invitation. If that has no effect in time, as when the inviter fails, the operator adds it.
  func invite(_ node: SimulatedNode, at inviter: SimulatedNode) {
    guard let key = node.localKey else { return }
    world.note("\(inviter.name) invites \(node.name)")
    inviter.post("is asked for an invitation") { process in
      let member = process.node
      guard
        let (invitation, _) = try? member.store.write({
          try member.invite(through: LiveStatus(), lifetime: 86_400_000, isPlain: false)
        })
      else { return }
      let call = RegistryService.Call(
        caller: node.publicKey, method: NodeMethod.useInvitation.rawValue, value: key.bytes + invitation.secret)
      process.ask(call) { _ in }
    }
    wishes.append((key, true))
    world.scheduler.after(20_000_000) { [self] in try look() }
  }

  func remove(_ key: Fixed32) throws {
    removed.insert(key)
    for node in world.nodes where node.localKey == key { world.letRead(node) }
    try wish(key, isMember: false)
  }

  /// Lets a node replace indexers that are lost, or that seem lost to the operator.
  func goOn(without gone: [SimulatedNode], at node: SimulatedNode) throws {
    removed.formUnion(gone.filter(\.isLost).compactMap(\.localKey))
    for node in gone { world.letRead(node) }
    lostQuorum = (Set(gone.compactMap(\.localKey)), node)
    try replace()
  }

  private func replace() throws {
    guard let (lost, node) = lostQuorum else { return }
    if let settled = try settledIndexers(), settled.isDisjoint(with: lost) {
      world.note("the registry continues without \(lost.sorted(by: <).map(\.short).joined(separator: ", "))")
      lostQuorum = nil
      return
    }
    node.post("continues alone") { process in
      let base = process.node.base
      guard base.isWritable, base.info.indexers.contains(where: { lost.contains($0.key) }),
        let replacement = try? process.node.replacement(without: lost)
      else { return }
      // This may fail because the disk is full or blocks are missing; the next call tries again.
      _ = try? base.append(replacement.encoded())
      process.driver.committed(at: process.now)
    }
    world.scheduler.after(UInt64.random(in: 5_000_000..<15_000_000, using: &generator)) { [self] in try replace() }
  }

  private func wish(_ key: Fixed32, isMember: Bool) throws {
    wishes.removeAll { $0.key == key }
    wishes.append((key, isMember))
    if wishes.count == 1 { try look() }
  }

  /// The indexers, if all trusted nodes run, agree on them, and no change is in progress; else nil.
  func settledIndexers() throws -> Set<Fixed32>? {
    var settled: Set<Fixed32>?
    for node in world.trusted {
      guard let base = node.process?.node.base else { return nil }
      // A stranger learns nothing before its own turn to be added.
      if world.isPrivate, base.info.members == 0 { continue }
      let indexers = Set(try base.status().indexers)
      guard base.info.pendingIndexers.isEmpty, Set(base.info.indexers.map(\.key)) == indexers else { return nil }
      guard settled == nil || settled == indexers else { return nil }
      settled = indexers
    }
    return settled
  }

  /// Requests the oldest change until it has taken effect, then the next one. Only one change may be in progress.
  private func look() throws {
    guard let wish = wishes.first else { return }
    let trusted = world.trusted.filter { $0.isRunning && $0.process?.node.base.isWritable == true }
    if let node = trusted.randomElement(using: &generator), let base = node.process?.node.base {
      let isIndexer = base.info.indexers.contains { $0.key == wish.key }
      if let settled = try settledIndexers(), settled.contains(wish.key) == wish.isMember {
        world.note("\(wish.key.short) \(isIndexer ? "is an indexer" : "is no indexer")")
        wishes.removeFirst()
      } else if wish.isMember {
        if !base.info.pendingIndexers.contains(wish.key) { world.load.addWriter(wish.key, at: node) }
      } else {
        world.load.removeWriter(wish.key, at: node)
      }
    }
    let pause = UInt64.random(in: 5_000_000..<15_000_000, using: &generator)
    world.scheduler.after(pause) { [self] in try look() }
  }
}
