import Autobase
import CompactEncoding
import Corestore
import HyperDB
import Hypercore
import IndexEncoder
import Registry
import RegistryNode

/// Checks whether all trusted nodes have reached the same final state.
struct Agreement {
  let world: World

  init(_ world: World) { self.world = world }

  private func bases() -> [(node: SimulatedNode, process: NodeProcess)] {
    world.trusted.compactMap { node in node.process.map { (node, $0) } }
  }

  /// Whether all trusted nodes run, everything is indexed and signed, and all views have the same content.
  func isReached() throws -> Bool {
    let bases = bases()
    guard bases.count == world.trusted.count, let first = bases.first else { return false }
    let heads = Set(first.process.node.base.info.heads)
    for (_, process) in bases {
      let status = try process.node.base.status()
      guard Set(status.info.heads) == heads, isFinal(status) else { return false }
    }
    let expected = try contents(first.process)
    return try bases.allSatisfy { try contents($0.process) == expected }
  }

  /// Whether the content of all views is indexed and signed. The system view may continue with nodes without values.
  private func isFinal(_ status: AutobaseStatus) -> Bool {
    status.views.dropLast().allSatisfy { $0.length == $0.indexedLength && $0.length == $0.signedLength }
      && status.info.pendingIndexers.isEmpty
  }

  /// The key, lengths and tree hash of each view.
  private func contents(_ process: NodeProcess) throws -> [String] {
    try process.node.base.status().views.map { view in
      let hash = view.length == 0 ? "" : try process.treeHash(of: view.key, at: view.length)?.description ?? "unknown"
      return "\(view.name) \(view.key) \(view.length) \(view.signedLength) \(hash)"
    }
  }

  /// Throws unless each node's offer proves where it is, to somebody who knows only the key.
  func checkChains() throws {
    for (node, process) in bases() {
      let (base, offer) = (process.node.base, try process.node.base.offer())
      var trail = Trail(founder: base.key, offer.checkedLinks)
      trail.follow(offer.checkedLinks)
      guard trail[base.systemKey] != nil, try Excerpt(decoding: offer.state).key == base.systemKey else {
        throw Violation("the chain of \(node.name) does not lead to its core\n" + (try standing()))
      }
    }
  }

  /// A block of the views that every trusted node has gone past, and that none of them has. No rule can help then.
  ///
  /// Blocks before a cut are missing on purpose. They must not excuse a node that is stuck.
  func lostBlock() throws -> String? {
    let all = try bases().map { _, process in
      try process.node.base.status().views.map { (view: $0, log: try process.store.get(key: $0.key)) }
    }
    for (position, (view, _)) in (all.first ?? []).enumerated() {
      let copies = all.map { $0[position] }
      let end = copies.map(\.view.signedLength).min() ?? 0
      let start = try copies.map { try $0.log.cut().start }.max() ?? 0
      for index in min(start, end)..<end
      where try !copies.contains(where: { try $0.log.has(index) }) { return "block \(index) of \(view.name)" }
    }
    return nil
  }

  /// Throws unless every node knows which other nodes are online and which are lost.
  func checkPresence() throws {
    for (node, process) in bases() {
      for other in world.nodes where other !== node {
        guard let key = other.localKey else { continue }
        let presence = process.driver.cards.presence(of: key, now: node.milliseconds)
        // If a node was lost early or long ago, the others may not know it at all.
        guard other.isLost ? presence == .silent || presence == .unknown : presence == .up else {
          throw Violation(
            "\(node.name) takes \(other.name) for \(presence), which \(other.isLost ? "is lost" : "runs")")
        }
      }
    }
  }

  /// Throws if a node keeps two connections with one peer. A pair may have a second one for some seconds.
  func checkConnections() throws {
    try world.wait(seconds: 10, "each pair of nodes has one connection at most") {
      bases().allSatisfy { Set($0.process.connections.map(\.remote.index)).count == $0.process.connections.count }
    }
  }

  /// Throws if a database lacks an acknowledged entry that it must contain.
  func checkEntries(_ load: Load) throws {
    for (node, process) in bases() {
      let members = try reading(node) { try process.node.base.members() }
      let writers = Set(members.filter { !$0.member.isRemoved }.map(\.key))
      let trusted = Set(world.trusted.map(\.index))
      for (name, index, log) in load.acknowledged
      where trusted.contains(index) && writers.contains(log) && !world.members.removed.contains(log) {
        guard try reading(node, { try process.node.view.get(name) }) != nil else {
          throw Violation("\(node.name) lacks \(name), which n\(index) has acknowledged")
        }
      }
    }
  }

  /// Throws unless the history of each caller's name is as promised. All nodes have the same one by now.
  func checkHistories(_ callers: [Caller]) throws {
    guard !callers.isEmpty, let (node, process) = bases().first else { return }
    let changes = try reading(node) { try process.node.view.database.changes(.init()).collect() }
    let isComplete = try process.node.base.status().views.first { $0.name == "_encryption" }?.length == 0
    for caller in callers {
      let history = changes.filter { $0.value["name"].string == caller.name }
      try caller.check(history.map { $0.value["description"].string.flatMap { Int($0) } }, isComplete: isComplete)
    }
  }

  /// Reads from a node. If it started from a state of other nodes, it first fetches the missing blocks.
  private func reading<R>(_ node: SimulatedNode, _ body: () throws -> R) throws -> R {
    var missing: LogError?
    for _ in 0..<100 {
      do { return try body() } catch let error as LogError { missing = error }
      node.post("reads") { $0.driver.committed(at: $0.now) }
      try world.scheduler.run(until: world.scheduler.now + 1_000_000)
    }
    throw Violation("\(node.name) cannot read: \(missing.map { "\($0)" } ?? "")")
  }

  /// The state of all nodes, for the report of a failure.
  func standing() throws -> String {
    try world.nodes.map { node in
      guard let process = node.process else { return "  \(node.name): \(node.isLost ? "lost" : "down")" }
      let status = try process.node.base.status()
      let views = status.views.map { "\($0.name) \($0.length)/\($0.indexedLength)/\($0.signedLength)" }
      let writers = status.writers.map {
        "\($0.key.short)\($0.isActiveIndexer ? "*" : "") \($0.length)/\($0.orderedLength)/\($0.indexedLength)"
          + ($0.isFrozen ? " frozen" : "") + ($0.missing.map { " misses \($0.key.short):\($0.length)" } ?? "")
      }
      return """
          \(node.name) \(node.localKey?.short ?? "") \(process.connections.map(\.remote.name).joined(separator: ","))
            views \(views.joined(separator: ", "))
            writers \(writers.joined(separator: ", "))
            waits for \(try process.driver.status(at: process.now).waitsText)
        """
    }
    .joined(separator: "\n")
  }
}
