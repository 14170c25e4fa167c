import Autobase
import CompactEncoding
import Corestore
import Hypercore
import NodeAdmin
import Registry
import RegistryNode
import TestSupport

/// Decides which faults happen, and when.
final class FaultPlan {
  private unowned let world: World
  private var generator: SeededGenerator
  private var endTime: UInt64 = 0
  private var tally: [String: Int] = [:]
  /// Of 100 datagrams, this many are lost and as many doubled, for as long as there are faults.
  private static let usualDamage = 2
  /// Clocks are wrong from the start, and ``ModelLoad`` lets copies rot.
  private static let unplanned: Faults = [.skew, .rot]

  init(_ world: World, _ generator: SeededGenerator) {
    self.world = world
    self.generator = generator
  }

  /// How often each fault happened, by name.
  var counts: [String] { tally.sorted { $0.key < $1.key }.map { "\($0.key):\($0.value)" } }

  func has(_ name: String) -> Bool { tally[name] != nil }

  func count(_ name: String) { tally[name, default: 0] += 1 }

  private var kinds: Faults { world.settings.faults }
  private func random(_ range: Range<UInt64>) -> UInt64 { UInt64.random(in: range, using: &generator) }

  /// Sets the clock and the disk speed of a new machine.
  func prepare(_ node: SimulatedNode) {
    if kinds.contains(.skew) {
      node.clock.offsetMilliseconds = random(0..<600_000)
      node.clock.driftPerMillion = Int64(random(0..<2_000)) - 1_000
    }
    setDisk(node, isSlow: false)
  }

  private func setDisk(_ node: SimulatedNode, isSlow: Bool) {
    let range: Range<UInt64> = isSlow ? 100_000..<2_000_000 : 100..<3_000
    node.disk.latency = { [unowned self] in random(range) }
  }

  func begin(until end: UInt64) {
    endTime = end
    guard !kinds.subtracting(Self.unplanned).isEmpty else { return }
    world.datagrams?.damage = Self.usualDamage
    next()
  }

  func end() throws {
    endTime = world.scheduler.now
    try heal()
  }

  /// Ends the present faults: all machines that are not lost run and can reach each other.
  private func heal() throws {
    world.network.divide([:])
    world.network.delay = 200...3_000
    world.datagrams?.damage = 0
    for node in world.datagrams?.dhtNodes ?? [] { node.start() }
    for node in world.living {
      node.disk.isFull = false
      setDisk(node, isSlow: false)
      node.isPaused = false
      try node.start()
    }
  }

  private func next() {
    // In a short run, faults follow each other faster.
    let longest = UInt64(min(max(world.settings.minutes * 6, 5), 30)) * 1_000_000
    world.scheduler.after(random(1_000_000..<longest)) { [self] in
      guard world.scheduler.now < endTime else { return }
      if !world.diskCopies.isBusy { try something() }
      next()
    }
  }

  /// Runs `body` after a random delay, unless the faults have ended by then.
  private func later(_ seconds: Range<UInt64>, _ body: @escaping () throws -> Void) {
    world.scheduler.after(random(seconds.lowerBound * 1_000_000..<seconds.upperBound * 1_000_000)) { [self] in
      if world.scheduler.now < endTime { try body() }
    }
  }

  private func something() throws {
    let possible = Faults.names.filter { kinds.contains($0.fault) && !Self.unplanned.contains($0.fault) }
    guard let (name, fault) = possible.randomElement(using: &generator) else { return }
    guard try happen(fault) else { return }
    count(name)
  }

  private func happen(_ fault: Faults) throws -> Bool {
    switch fault {
    case .crash, .power:
      stopDHTNode()
      return stop(isPowerCut: fault == .power)
    case .disconnect where world.datagrams != nil: return atSomeStream("closes a stream") { $1.close("cut") }
    case .duplicate where world.datagrams != nil: return atSomeStream("dials once more") { $0.dial($1.key) }
    case .disconnect:
      guard let link = world.network.links.randomElement(using: &generator) else { return false }
      world.note("the connection of \(link.clientEnd.owner.name) and \(link.serverEnd.owner.name) ends")
      world.network.cut(link)
      return true
    case .partition:
      divide { [self] _ in random(0..<2) == 0 }
      return true
    case .lag:
      world.note("the network is slow")
      world.network.delay = 10_000...1_500_000
      world.datagrams?.damage = 10 * Self.usualDamage
      later(5..<30) { [self] in
        world.network.delay = 200...3_000
        world.datagrams?.damage = Self.usualDamage
      }
      return true
    case .slow, .full:
      guard let node = world.running.randomElement(using: &generator) else { return false }
      let isSlow = fault == .slow
      world.note("the disk of \(node.name) is \(isSlow ? "slow" : "full")")
      if isSlow { setDisk(node, isSlow: true) } else { node.disk.isFull = true }
      later(3..<30) { [self] in
        world.note("the disk of \(node.name) is well")
        node.disk.isFull = false
        setDisk(node, isSlow: false)
      }
      return true
    case .duplicate:
      guard let link = world.network.links.randomElement(using: &generator) else { return false }
      let (client, server) = (link.clientEnd.owner, link.serverEnd.owner)
      guard client.isRunning else { return false }
      world.note("\(client.name) connects to \(server.name) once more")
      world.network.dial(from: client, to: server)
      return true
    case .pause:
      guard let node = world.running.randomElement(using: &generator) else { return false }
      world.note("\(node.name) stands still")
      node.isPaused = true
      later(3..<40) { node.isPaused = false }
      return true
    case .members: return try changeMembers()
    case .loss: return try lose()
    case .rewind: return rewind()
    case .rollback, .clone: return try copyDisk(asClone: fault == .clone)
    case .invite: return try invite()
    case .compact: return compact()
    case .wipe: return try wipe()
    case .quorum: return try loseQuorum()
    default: return false
    }
  }

  /// Splits the network into two partitions for a while.
  private func divide(_ isApart: (SimulatedNode) -> Bool) {
    var parts: [Int: Int] = [:]
    for node in world.nodes { parts[node.index] = isApart(node) ? 1 : 0 }
    for node in world.datagrams?.dhtNodes ?? [] { parts[node.machine] = Int(random(0..<2)) }
    world.note("parts: \(world.nodes.map { "\($0.name):\(parts[$0.index] ?? 0)" }.joined(separator: " "))")
    world.network.divide(parts)
    later(5..<90) { [self] in
      world.note("the parts are joined")
      world.network.divide([:])
    }
  }

  // MARK: With a DHT

  private func stopDHTNode() {
    guard let node = world.datagrams?.dhtNodes.randomElement(using: &generator) else { return }
    world.note("the DHT node \(node.machine) ends")
    node.stop()
    later(1..<60, node.start)
  }

  private func atSomeStream(_ label: String, _ body: @escaping (SwarmMember, SwarmStream) -> Void) -> Bool {
    guard let node = world.running.randomElement(using: &generator),
      let member = (node.process?.wiring as? TopicWiring)?.member,
      let stream = member.streams.randomElement(using: &generator)
    else { return false }
    node.post(label) { _ in body(member, stream) }
    return true
  }

  // MARK: Members

  /// The nodes that are indexers; nil while a change is in progress or the nodes disagree.
  private func indexers() throws -> [SimulatedNode]? {
    guard world.members.isIdle, let keys = try world.members.settledIndexers() else { return nil }
    return world.nodes.filter { $0.localKey.map(keys.contains) ?? false }
  }

  /// Whether the other indexers still have a majority without this one.
  private func canSpare(_ node: SimulatedNode) throws -> Bool {
    guard let all = try indexers(), all.contains(where: { $0 === node }) else { return false }
    return Self.decide(all.filter { $0 !== node }, of: all.count)
  }

  /// Whether the reliable nodes are a majority of `count` indexers.
  private static func decide(_ nodes: [SimulatedNode], of count: Int) -> Bool {
    nodes.filter { !$0.isLost && !$0.isRewound }.count >= count / 2 + 1
  }

  /// Begins to add or remove an indexer, and returns false if that is not possible now.
  func changeMembers() throws -> Bool {
    guard let indexers = try indexers() else { return false }
    let others = world.trusted.filter { node in !indexers.contains { $0 === node } }
    if let node = others.randomElement(using: &generator), let key = node.localKey, random(0..<2) == 0 {
      world.note("\(node.name) is to be an indexer again")
      try world.members.add(key)
      return true
    }
    // Remove a node only if the remaining indexers still have a reliable majority.
    if indexers.count > 2, random(0..<2) == 0, let node = indexers.randomElement(using: &generator),
      let key = node.localKey, Self.decide(indexers.filter { $0 !== node }, of: indexers.count - 1)
    {
      world.note("\(node.name) is to be removed")
      try world.members.remove(key)
      return true
    }
    guard world.trusted.count < world.settings.nodeCount + 2 else { return false }
    try join()
    return true
  }

  private func join() throws {
    let node = try world.addNode()
    world.note("\(node.name) is to be an indexer")
    if let key = node.localKey { try world.members.add(key) }
  }

  private func invite() throws -> Bool {
    guard world.trusted.count < world.settings.nodeCount + 2,
      let inviter = try indexers()?.filter({ !$0.isLost && !$0.isRewound }).randomElement(using: &generator)
    else { return false }
    world.members.invite(try world.addNode(), at: inviter)
    return true
  }

  private func lose() throws -> Bool {
    guard let node = world.trusted.randomElement(using: &generator), try canSpare(node), let key = node.localKey else {
      return false
    }
    node.stop(isPowerCut: true)
    node.isLost = true
    world.note("\(node.name) is lost")
    let successor = try world.addNode()
    world.note("\(successor.name) is to take its place")
    if let new = successor.localKey { try world.members.replace(key, by: new) } else { try world.members.remove(key) }
    return true
  }

  /// Loses so many indexers that the others have no majority, and lets the operator replace them. Sometimes the lost
  /// ones are only disconnected, and continue to vote.
  private func loseQuorum() throws -> Bool {
    guard let all = try indexers(), all.count > 1, all.allSatisfy({ !$0.isLost && !$0.isRewound }) else { return false }
    let left = Array(all.shuffled(using: &generator).prefix(Int(random(1..<UInt64(all.count / 2 + 1)))))
    let gone = all.filter { node in !left.contains { $0 === node } }
    let names = gone.map(\.name).joined(separator: ", ")
    // Nodes that have compacted what the survivor lacks could never join its side (docs/reference/recovery.md).
    let known = try left[0].process?.node.base.view(RegistryView.name).signedLength ?? 0
    if random(0..<3) == 0, known >= world.forcedCut {
      world.note("\(names) are taken for lost")
      divide { node in gone.contains { $0 === node } }
    } else {
      world.note("\(names) are lost, and with them the quorum")
      for node in gone {
        node.stop(isPowerCut: true)
        node.isLost = true
      }
    }
    try world.members.goOn(without: gone, at: left[0])
    try join()
    return true
  }

  // MARK: Disks

  /// - Returns: false, since ``DiskCopies`` counts the fault when it has happened.
  private func copyDisk(asClone: Bool) throws -> Bool {
    guard world.datagrams == nil, world.trusted.count == world.living.count, let all = try indexers(), all.count > 1,
      all.allSatisfy({ !$0.isLost }), let node = all.randomElement(using: &generator)
    else { return false }
    try heal()
    world.diskCopies.begin(with: node, asClone: asClone)
    return false
  }

  /// - Returns: false, since the fault counts only if the node has a history to delete.
  private func compact() -> Bool {
    guard let node = world.trusted.randomElement(using: &generator) else { return false }
    let changeCount = random(0..<20)
    node.post("is asked to compact") { [self] process in
      let isForced = world.members.mayForceCompaction(at: process)
      // As for the command, it may fail because the disk is full or blocks are missing.
      guard let plan = try? process.compaction(keeping: changeCount, isForced: isForced), (try? plan.announce()) != nil
      else {
        return
      }
      count("compact")
      world.note("\(node.name) deletes \((try? plan.carryOut()) ?? 0) blocks before \(plan.cut.start)")
      process.driver.committed(at: process.now)
    }
    return false
  }

  /// Copies a disk and restores the copy later. The node then continues from the old state without noticing.
  private func rewind() -> Bool {
    guard let node = world.trusted.filter({ $0.isRunning }).randomElement(using: &generator) else { return false }
    let image = node.disk.image()
    world.note("the disk of \(node.name) is copied")
    later(10..<120) { [self] in
      // Wait until the other nodes have its newer blocks, so that they can notice the second history.
      guard let key = node.localKey, !node.isLost, !node.isRewound, !world.diskCopies.isBusy, try canSpare(node),
        try areKnown(key)
      else {
        return
      }
      node.stop(isPowerCut: false)
      node.disk.restore(image)
      node.isRewound = true
      world.note("\(node.name) gets back the copy of its disk")
      world.checker.rewound(node, key)
      world.versions.replacedDisk(of: node)
      try node.start()
      for _ in 0..<3 { later(1..<20) { [self] in world.load.write(at: node) } }
      later(20..<40) { [self] in
        try world.members.remove(key)
        try join()
      }
    }
    return true
  }

  /// A node loses its database. It must fetch its own log from the others before it writes again.
  private func wipe() throws -> Bool {
    guard let node = world.trusted.filter({ $0.isRunning }).randomElement(using: &generator), let key = node.localKey,
      try canSpare(node), try areKnown(key)
    else { return false }
    node.stop(isPowerCut: false)
    try node.disk.loseDatabase()
    world.note("\(node.name) loses its database")
    world.checker.wiped(node)
    world.versions.replacedDisk(of: node)
    try node.start()
    return true
  }

  /// Whether the other trusted nodes have the writer's whole log.
  func areKnown(_ key: Fixed32) throws -> Bool {
    let lengths = try world.trusted.map { node -> UInt64? in
      guard let store = node.process?.store, try store.has(key: key) else { return nil }
      return try store.get(key: key, isReadOnly: true).length
    }
    return Set(lengths).count == 1 && lengths.first != nil
  }

  private func stop(isPowerCut: Bool) -> Bool {
    guard let node = world.running.randomElement(using: &generator) else { return false }
    node.stop(isPowerCut: isPowerCut)
    later(1..<60) { try node.start() }
    return true
  }
}
