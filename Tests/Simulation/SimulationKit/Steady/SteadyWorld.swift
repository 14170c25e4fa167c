import Autobase
import CompactEncoding
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import TestSupport

/// A cluster whose nodes take writes without a pause, over slow links, in a database with a program. Unlike a ``World`` with faults,
/// it demands that writes are signed *while* others come (docs/internals/simulation.md).
package final class SteadyWorld {
  package let world: World
  private let plan: SteadyPlan
  private var generator: SeededGenerator
  /// The writes that a node has acknowledged and not seen signed yet, oldest first.
  private var open: [Int: [(time: UInt64, goal: SigningGoal)]] = [:]
  private var (replyTimes, signingTimes, readTimes): ([UInt64], [UInt64], [UInt64]) = ([], [], [])
  /// The steps of the counter `total` that callers have sent, and that nodes have acknowledged.
  private var (sentCount, acknowledgedCount) = (0, 0)
  /// Until when a node need not see its writes signed.
  private var excuses: [Int: UInt64] = [:]
  private var isWriting = true
  private lazy var reader = SteadyReader(world)

  private var now: UInt64 { world.scheduler.now }
  private static let second: UInt64 = 1_000_000

  package init(seed: UInt64, minutes: Double) {
    var generator = SeededGenerator(seed: seed)
    plan = SteadyPlan(seed: seed, &generator)
    self.generator = generator
    world = World(
      WorldSettings(seed: seed, nodeCount: plan.indexerCount, minutes: minutes, faults: [], syncsEachCommit: true))
  }

  /// - Returns: one line about the run.
  /// - Throws: ``Violation``, or an unexpected error of a node.
  package func run() throws -> String {
    do { try live() } catch let violation as Violation { throw Violation("\(plan): \(violation)") }
    func figures(_ times: [UInt64]) -> String {
      "\(times.sorted()[times.count / 2] / 1_000) ms (most \((times.max() ?? 0) / 1_000))"
    }
    return
      "\(plan): \(replyTimes.count) writes, answered in \(figures(replyTimes)), signed in \(figures(signingTimes)); "
      + "fresh reads in \(figures(readTimes))"
  }

  private func live() throws {
    try found()
    let third = max(UInt64(world.settings.minutes * 20_000_000), Self.second)
    var victim = world.nodes[Int.random(in: 0..<plan.indexerCount, using: &generator)]
    if let (index, votes) = plan.nonParticipant {
      // Nothing can become final if a majority needs an indexer that never pauses.
      if plan.indexerCount == 3, plan.trouble == .outage { victim = world.nodes[index] }
      if votes > 0 { vote(at: world.nodes[index], every: max(plan.trip, 50) * 1_000 / votes) }
    }
    let writers =
      plan.isOneWriting
      ? [world.nodes.filter { $0 !== victim }.randomElement(using: &generator) ?? victim] : world.nodes
    for node in writers { write(at: node, after: .random(in: 0..<Self.second / plan.rate, using: &generator)) }
    watch()
    read()
    try world.scheduler.run(until: now + third)
    try trouble(victim, until: now + third)
    try world.scheduler.run(until: now + third)
    try world.wait(seconds: 20, "all are healthy during the load") {
      try world.nodes.allSatisfy { try problems($0).isEmpty }
    }
    isWriting = false
    try world.scheduler.run(until: now + 2 * Self.second)
    try world.wait(seconds: 60, "all nodes agree") {
      try Agreement(world).isReached() && open.values.allSatisfy(\.isEmpty)
    }
    try checkReplies()
    readTimes = reader.times
    for _ in 0..<3 { try Blackout(world: world, reader: reader, indexerCount: plan.indexerCount).run(&generator) }
  }

  private func found() throws {
    (world.definition, world.isTimed) = (try Tally.definition(), true)
    world.nonParticipant = plan.nonParticipant?.index
    try world.found()
    for _ in 0..<plan.plainCount {
      let node = try world.addNode()
      call("add-plain-writer", WriterKey(node.localKey ?? Fixed32()).encoded(), at: world.nodes[0]) {}
      try world.wait(seconds: 60, "\(node.name) may write") { node.process?.node.base.isWritable == true }
    }
    call("put-counter", (["name": "total", "value": 0] as JSON).utf8(), at: world.nodes[0]) {}
    try world.scheduler.run(until: now + 10 * Self.second)
    (open, replyTimes) = ([:], [])
    for a in world.nodes.indices {
      for b in 0..<a {
        world.network.distances[[a, b]] =
          plan.isUnequal ? .random(in: 0...plan.trip * 500, using: &generator) : plan.trip * 500
      }
    }
  }

  private func trouble(_ victim: SimulatedNode, until end: UInt64) throws {
    let affected = plan.trouble == .none ? [] : plan.trouble == .noMajority ? world.nodes : [victim]
    for node in affected {
      excuses[node.index] = .max
      if plan.trouble == .outage { node.stop(isPowerCut: true) } else { node.program.error = Int64(node.index + 1) }
    }
    try slowDown()
    try world.scheduler.run(until: max(end, now))
    func expected(_ node: SimulatedNode) -> [String]? {
      switch plan.trouble {
      case .none, .outage: nil
      case .oddMember: [node === victim ? "diverged" : "odd-member"]
      // Others may have signed an operation just before the programs changed, and before this node got it.
      case .noMajority: ["no-agreement", "diverged"]
      }
    }
    for node in world.nodes {
      guard let reasons = expected(node) else { continue }
      try world.wait(seconds: 15, "\(node.name) says \(reasons), and names the operation") {
        try problems(node).contains { reasons.contains($0.reason) && $0.text.contains("increment") }
      }
    }
    for node in affected {
      // The peers of a node that has lost power dial again only when their connections have timed out.
      let reconnection = plan.trouble == .outage ? Network.idleTimeout : 0
      (node.program.error, excuses[node.index]) = (0, now + reconnection + 10 * Self.second)
      try node.start()
    }
  }

  /// Makes the links of one indexer slow for longer than any write may take.
  private func slowDown() throws {
    guard let (index, trip) = plan.slow else { return }
    let distances = world.network.distances
    for link in distances.keys where link.contains(index) { world.network.distances[link]? += trip * 500 }
    let end = now + signingLimit + 2 * Self.second
    excuses[index] = max(excuses[index] ?? 0, end + 10 * Self.second)
    try world.scheduler.run(until: end)
    world.network.distances = distances
  }

  private func problems(_ node: SimulatedNode) throws -> [NodeWait] {
    try node.process?.driver.status(at: node.milliseconds).problems ?? []
  }

  // MARK: The load

  /// One write in ten is about a counter that comes and goes, so that the program fails in some orders.
  private func write(at node: SimulatedNode, after pause: UInt64) {
    world.scheduler.after(pause) { [unowned self] in
      guard isWriting else { return }
      switch Int.random(in: 0..<30, using: &generator) {
      case 0: call("put-counter", (["name": "brief", "value": 0] as JSON).utf8(), at: node) {}
      case 1: call("delete-counter", (["name": "brief"] as JSON).utf8(), at: node) {}
      case 2: call("increment", (["name": "brief"] as JSON).utf8(), at: node) {}
      case 3: repeatIncrement(at: node)
      default:
        if node.isRunning { sentCount += 1 }
        call("increment", (["name": "total"] as JSON).utf8(), at: node) { [unowned self] in acknowledgedCount += 1 }
      }
      let gap = Self.second / plan.rate
      write(at: node, after: plan.isEvenlySpaced ? gap : .random(in: 0..<2 * gap, using: &generator))
    }
  }

  private func vote(at node: SimulatedNode, every gap: UInt64) {
    world.scheduler.after(.random(in: gap / 2..<gap * 3 / 2, using: &generator)) { [unowned self] in
      guard isWriting else { return }
      node.post("votes") { process in
        if (try? process.node.base.appendAck()) != nil { process.driver.committed(at: process.now) }
      }
      vote(at: node, every: gap)
    }
  }

  /// Sends one step to two nodes at once, as a caller does whose first node is slow.
  private func repeatIncrement(at node: SimulatedNode) {
    sentCount += 1
    let method = CallOptions(id: WriteID(key: generator.bytes(8), method: "increment", request: [])).method("increment")
    let call = RegistryService.Call(caller: Fixed32(), method: method, value: (["name": "total"] as JSON).utf8())
    var isAcknowledged = false
    for node in [node, world.nodes.randomElement(using: &generator) ?? node] {
      node.post("is asked to increment once") { [unowned self] process in
        var call = call
        call.state = CallState()
        process.call(call) { [unowned self] length in
          if length != nil, !exchange(&isAcknowledged, with: true) { acknowledgedCount += 1 }
        }
      }
    }
  }

  private func read() {
    world.scheduler.after(50_000) { [unowned self] in
      if let violation = reader.violation { throw violation }
      guard isWriting, let node = world.nodes.randomElement(using: &generator) else { return }
      reader.read(at: node)
      read()
    }
  }

  private func call(_ method: String, _ value: [UInt8], at node: SimulatedNode, done: @escaping () -> Void) {
    let start = now
    node.post("is asked to \(method)") { [unowned self] process in
      // After a reboot, writes also wait for the peers.
      let allowance = process.node.holdsCallers ? LogState.callerWaitMilliseconds * 1_000 : 0
      process.call(.init(caller: Fixed32(), method: method, value: value)) { [unowned self] length in
        guard let length, let key = node.localKey else { return }
        replyTimes.append(now - min(now, start + allowance))
        open[node.index, default: []].append((start, SigningGoal([Checkout(key: key, length: length)])))
        done()
      }
    }
  }

  // MARK: What must hold

  private var signingLimit: UInt64 {
    // The indexers wait a second for one that has fallen silent, and may need two attempts to agree on a slow one.
    // The entries of an indexer that takes no turns are linked only in every second one.
    let trips: UInt64 = plan.nonParticipant == nil && plan.slow == nil ? 10 : 14
    let pause = plan.slow != nil ? 6 * Self.second : plan.trouble == .none ? Self.second / 2 : 3 * Self.second
    return trips * 1_000 * plan.trip + pause
  }

  private func watch() {
    world.scheduler.after(10_000) { [unowned self] in
      for node in world.nodes {
        guard let base = node.process?.node.base, let all = open[node.index] else { continue }
        var left = all.prefix(0)
        for var write in all {
          if (try? write.goal.isReached(by: base)) == true {
            signingTimes.append(now - write.time)
          } else {
            left.append(write)
          }
        }
        open[node.index] = Array(left)
        guard let time = left.first?.time, now > max(time + signingLimit, excuses[node.index] ?? 0) else { continue }
        throw Violation(
          "a write at \(node.name) is not signed after \((now - time) / 1_000) ms\n" + (try Agreement(world).standing())
        )
      }
      watch()
    }
  }

  private func checkReplies() throws {
    if let longest = replyTimes.max(), longest > Self.second * 5 / 4 {
      throw Violation("a reply has taken \(longest / 1_000) ms")
    }
    if let violation = reader.violation { throw violation }
    guard !reader.times.isEmpty else { throw Violation("no fresh read was answered") }
    let total = SteadyReader.value(world.nodes[0].process?.service.respond(to: [SteadyReader.call(.local)])[0]) ?? 0
    guard acknowledgedCount > sentCount / 2, acknowledgedCount...sentCount ~= Int(total) else {
      throw Violation(
        "the counter is at \(total) after \(sentCount) steps, of which \(acknowledgedCount) were acknowledged")
    }
  }
}
