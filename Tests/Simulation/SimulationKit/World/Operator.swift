import Autobase
import CompactEncoding
import Corestore
import NodeAdmin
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
  /// The new node for each lost indexer, and how often `rotate` was tried for it.
  private var successors: [Fixed32: Fixed32] = [:]
  private var rotationCounts: [Fixed32: Int] = [:]

  /// After so many attempts at `rotate`, the operator removes the lost indexer and adds its successor in two steps.
  private static let mostRotations = 4

  init(_ world: World, _ generator: SeededGenerator) {
    self.world = world
    self.generator = generator
  }

  /// Whether all requests have taken effect.
  var isIdle: Bool { wishes.isEmpty && lostQuorum == nil }

  /// False at a node that follows indexers that were only taken for lost. With `--force`, the two sides could never join again
  /// (docs/reference/recovery.md).
  func mayForceCompaction(at process: NodeProcess) -> Bool {
    guard let lost = lostQuorum?.lost else { return true }
    let running = world.trusted.filter { !$0.isLost }.compactMap(\.localKey).filter(lost.contains)
    return !process.node.base.info.indexers.contains { running.contains($0.key) }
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

  /// Gives the place of a lost indexer to a new node.
  func replace(_ lost: Fixed32, by successor: Fixed32) throws {
    successors[lost] = successor
    try remove(lost)
    try add(successor)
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
    node.post("is asked to recover the quorum") { [unowned self] process in
      guard process.node.base.isWritable else { return }
      run("recover-quorum", at: process) { member in
        // The lost indexers may only be cut off, and be heard of again. The operator insists, as with `--force`.
        try QuorumRecovery(at: member, without: lost, isUp: process.isUp).carryOut(claimedLength: 0, isForced: true)
      }
    }
    world.scheduler.after(UInt64.random(in: 5_000_000..<15_000_000, using: &generator)) { [self] in try replace() }
  }

  /// Runs `registry-admin rotate` without `--force`: the plan is appended only if nothing speaks against it.
  private func rotate(_ lost: Fixed32, to successor: Fixed32, at node: SimulatedNode) {
    node.post("is asked to rotate \(lost.short) to \(successor.short)") { [unowned self] process in
      run("rotate", at: process) { member in
        guard try member.presentMember(lost) != nil, try member.presentMember(successor) == nil else { return false }
        let nodes = process.driver.nodes(at: process.now)
        var check = MemberCheck(member) { key in nodes.first { $0.key == key } }
        check.isSilent = { process.driver.cards.presence(of: $0, now: process.now) == .silent }
        let plan = try check.replacement(
          of: [lost], by: successor, isPlain: false, isUp: process.isUp, isInUse: process.isUp)
        guard plan.objections.isEmpty else { return false }
        try WriteBatch.commit(plan.operations, at: member, gate: FeatureGate(member, except: [lost]))
        return true
      }
    }
  }

  /// Runs a command in one transaction on a node's store, as `registry-admin` does. The operator repeats a command that fails.
  ///
  /// - Parameter body: returns whether it has appended anything.
  private func run(_ command: String, at process: NodeProcess, _ body: (RegistryNode) throws -> Bool) {
    do {
      if try process.store.write({ try body(process.node) }) { world.faults.count(command) }
    } catch {
      world.note("\(command) fails at \(process.owner.name): \(error)")
    }
    // The command has shared the node's memory, which may hold what its transaction has undone.
    process.driver.advance(at: process.now)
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
      } else if let successor = successors[wish.key], rotationCounts[wish.key, default: 0] < Self.mostRotations {
        rotationCounts[wish.key, default: 0] += 1
        rotate(wish.key, to: successor, at: node)
      } else {
        world.load.removeWriter(wish.key, at: node)
      }
    }
    let pause = UInt64.random(in: 5_000_000..<15_000_000, using: &generator)
    world.scheduler.after(pause) { [self] in try look() }
  }
}
