import Autobase
import ByteCoding
import Conflicts
import Hypercore
import JSON
import NodeAdmin
import Registry
import RegistryNode
import TestSupport

/// Three nodes that take writes while they are cut off in turn, and an operator who repairs, dismisses and compacts
/// (docs/internals/simulation.md). The ``Ledger`` has the rules.
package final class RepairWorld {
  private static let schema = """
    {"namespace": "books",
     "types": [{"name": "row", "fields": [{"name": "id", "type": "uint", "required": true}, {"name": "total", "type": "uint"},
       {"name": "label", "type": "string"}, {"name": "note", "type": "string"}]}],
     "collections": [{"name": "row", "schema": "@books/row", "key": ["id"]}]}
    """

  package let world: World
  private var generator: SeededGenerator
  private lazy var editors = Editors(world, SeededGenerator(seed: generator.next()))
  private var counts: [String: Int] = [:]

  package init(seed: UInt64) {
    generator = SeededGenerator(seed: seed)
    world = World(WorldSettings(seed: seed, minutes: 0, faults: [], syncsEachCommit: true))
  }

  /// - Parameter roundCount: the number of partitions.
  /// - Returns: one line about the run.
  /// - Throws: ``Violation``, or an unexpected error of a node.
  package func run(roundCount: Int = 8) throws -> String {
    world.definition = try Definition(Description(JSON(parsing: Self.schema), name: "books.json"), after: nil)
    try world.found()
    try visit(world.nodes[0]) { [unowned self] process in
      for row in 0...Ledger.rows.upperBound { editors.store("put-row", ["id": .integer(row)], at: process) }
    }
    try pass(seconds: 2..<3)
    editors.next()
    for _ in 0..<roundCount {
      // One node is cut off, or all are, or none is.
      let layout = [[0: 1], [1: 1], [2: 1], [0: 1], [1: 1], [2: 1], [1: 1, 2: 2], [:], [:]][below(9)]
      world.network.divide(layout)
      world.note("the parts are \(layout.sorted { $0.key < $1.key })")
      try pass(seconds: 25..<40)
      if layout.count == 1, below(4) == 0 { try repairWhileSiteReturns() }
      if below(2) == 0 { try repair(at: world.nodes[below(3)], namesAll: below(3) == 0) }
      if below(3) == 0 { try dismiss(at: world.nodes[below(3)]) }
      for node in world.nodes where below(2) == 0 { try compact(node) }
    }
    editors.isWriting = false
    world.network.divide([:])
    try world.wait(seconds: 120, "all nodes agree") { try Agreement(world).isReached() }
    try pass(seconds: 10..<11)
    try checkSums()
    for node in world.nodes { try repair(at: node, namesAll: false) }
    try checkSums()
    let figures = counts.sorted { $0.key < $1.key }.map { "\($0):\($1)" }
    return "\(editors.ledger.sums.count) sums [\(figures.joined(separator: " "))]"
  }

  // MARK: The operator

  private func repair(at node: SimulatedNode, namesAll: Bool) throws {
    editors.writesTexts = false
    defer { editors.writesTexts = true }
    let isFresh = try makeFreshRead(at: node)
    let before = try visit(node) { [unowned self] in rows(at: $0) }
    // Somebody may send printed requests at a node that is cut off.
    guard !node.isCutOff else {
      let requests = try plan(at: node, namesAll: namesAll).requests.map(\.request)
      guard try send(requests, at: node).count == requests.count else {
        throw Violation("\(node.name) has repaired without a majority")
      }
      return counts["without-majority", default: 0] += requests.count
    }
    guard isFresh else { return }
    // The first sum that a caller adds to a row can spoil a plan. The next plan allows for further sums.
    for attempt in 0...Ledger.rows.count {
      let plan = try plan(at: node, namesAll: namesAll)
      let failures = try send(plan.requests.map(\.request), at: node)
      counts["repaired", default: 0] += plan.requests.count - failures.count
      // A sale meanwhile can take the stock that a named sale needs.
      guard let failure = failures.first, !namesAll else {
        for (_, reason) in plan.left { counts[reason.rawValue, default: 0] += 1 }
        break
      }
      guard attempt < Ledger.rows.count else { throw Violation("a planned request has failed: \(failure)") }
      counts["planned-again", default: 0] += 1
    }
    try visit(node) { [unowned self] process in
      try editors.ledger.checkRepair(
        from: before, to: rows(at: process), refused: namesAll ? [] : refusedSums(at: process))
    }
    if !namesAll, let again = try plan(at: node, namesAll: false).requests.first {
      throw Violation("a second plan has \(again.request)")
    }
  }

  /// The site that was cut off delivers its writes between the plan and the signatures of the requests.
  private func repairWhileSiteReturns() throws {
    guard let node = world.nodes.filter({ !$0.isCutOff }).randomElement(using: &generator), try makeFreshRead(at: node)
    else { return }
    let requests = try plan(at: node, namesAll: false).requests.map(\.request)
    world.network.divide([:])
    try pass(seconds: 0..<20)
    counts["overtaken", default: 0] += try send(requests, at: node).count
    try pass(seconds: 25..<26)
    try visit(node) { [unowned self] in try editors.ledger.checkNoSumTwice(in: rows(at: $0)) }
  }

  private func makeFreshRead(at node: SimulatedNode) throws -> Bool {
    try ask([(CallOptions(.fresh).method("status"), []), (RegistryMethod.waitSigned, [])], at: node).allSatisfy {
      (try? $0.get()) != nil
    }
  }

  private func plan(at node: SimulatedNode, namesAll: Bool) throws -> RepairPlan {
    let plan = try visit(node) { [unowned self] process in
      let open = try conflicts(at: process).filter { $0["state"] == "open" }.compactMap { $0["id"]?.string }
      return try ConflictIndex().plan(
        in: process.signedOrder(), ConflictChoice(ids: namesAll ? open : []), dismisses: false)
    }
    for (conflict, request) in plan.requests { world.note("\(conflict.id) gets \(request)") }
    return plan
  }

  /// Open conflicts hold the compactions back.
  private func dismiss(at node: SimulatedNode) throws {
    let open = try visit(node) { [unowned self] in try conflicts(at: $0).filter { $0["state"] == "open" } }
    _ = try send(open.compactMap { $0["dismissal"] }, at: node)
    try visit(node) { [unowned self] process in
      for conflict in try conflicts(at: process) where conflict["state"] == "dismissed" {
        guard open.contains(where: { $0["id"] == conflict["id"] }) else { continue }
        editors.ledger.dismiss(conflict, rows: rows(at: process))
        counts["dismissed", default: 0] += 1
      }
    }
  }

  private func compact(_ node: SimulatedNode) throws {
    try visit(node) { [unowned self] process in
      _ = try conflicts(at: process)
      do {
        guard var plan = try process.compaction(keeping: 0, isForced: false) else { return }
        try plan.review()
        try plan.announce()
        if try plan.carryOut() > 0 { counts["compacted", default: 0] += 1 }
        world.note("\(node.name) compacts before \(plan.cut.start)")
        process.driver.committed(at: process.now)
      } catch LogError.blockNotAvailable {}
    }
  }

  /// - Returns: the failures.
  private func send(_ requests: [JSON], at node: SimulatedNode) throws -> [RegistryFailure] {
    let replies = try ask(requests.map { (CallOptions(.settled).method("write"), $0.utf8()) }, at: node)
    let outcomes = try ask(replies.compactMap { try? (DatabaseMethod.outcome.name, $0.get()) }, at: node)
    return (replies + outcomes).compactMap { if case .failure(let failure) = $0 { failure } else { nil } }
  }

  // MARK: Looking

  private func checkSums() throws {
    let open = try world.nodes.flatMap { try visit($0) { [unowned self] in try conflicts(at: $0) } }.filter {
      $0["state"] == "open"
    }
    let rows = try visit(world.nodes[0]) { [unowned self] in self.rows(at: $0) }
    try editors.ledger.checkNoSumTwice(in: rows)
    try editors.ledger.checkNoSumLost(in: rows, open: open)
  }

  private func conflicts(at process: NodeProcess) throws -> [JSON] {
    var (index, order) = (ConflictIndex(), try process.signedOrder())
    _ = try index.advance(index.finder(in: order), in: order, limit: .max)
    let all = try index.list(in: order, ConflictSelection(), limit: 1_000) { "\($0)" }["conflicts"]?.array ?? []
    for conflict in all { world.note("\(process.owner.name) lists \(conflict)", isRoutine: true) }
    try editors.ledger.checkStates(of: all)
    return all
  }

  private func rows(at process: NodeProcess) -> [Int64: JSON] {
    Dictionary(uniqueKeysWithValues: Ledger.rows.map { ($0, process.row($0) ?? .null) })
  }

  private func refusedSums(at process: NodeProcess) throws -> [Ledger.Sum] {
    try editors.ledger.sums.filter { try process.node.records.refusal(of: $0.value) != nil }.map(\.key)
  }

  // MARK: Time

  /// Runs `body` in the next step of a node.
  @discardableResult
  private func visit<R>(_ node: SimulatedNode, _ body: @escaping (NodeProcess) throws -> R) throws -> R {
    var results: [R] = []
    node.post("is visited", isRoutine: true) { results.append(try body($0)) }
    try world.wait(seconds: 10, every: 0, "\(node.name) takes a step") { !results.isEmpty }
    return results[0]
  }

  private func ask(
    _ calls: [(method: String, value: [UInt8])], at node: SimulatedNode
  ) throws -> [RequestScheduler.Answer] {
    var answers: [Int: RequestScheduler.Answer] = [:]
    node.post("is asked by the operator") { process in
      for (number, call) in calls.enumerated() {
        process.ask(.init(caller: Fixed32(), method: call.method, value: call.value)) { answers[number] = $0 }
      }
    }
    try world.wait(seconds: 60, every: 0, "\(node.name) answers") { answers.count == calls.count }
    return calls.indices.compactMap { answers[$0] }
  }

  private func pass(seconds: Range<UInt64>) throws {
    try world.scheduler.run(until: world.scheduler.now + .random(in: seconds, using: &generator) * 1_000_000)
  }

  private func below(_ count: Int) -> Int { .random(in: 0..<count, using: &generator) }
}
