import Autobase
import ByteCoding
import Corestore
import HyperDB
import Hyperbee
package import Hypercore
import IndexEncoder
import Registry
package import RegistryNode

/// Deletes the history that a node's store has before a signed state (docs/internals/adr/0045). It can be interrupted,
/// and run again.
///
/// An old block may hold a value that was overwritten, and a tree node that is still in use. Such a block can go only after the
/// operation `rewrite` has given that node another one.
package struct Compaction {
  /// The indexers have changed meanwhile, or another compaction has gone further.
  package struct Overtaken: Error {}

  /// Where the view's history will begin.
  package private(set) var cut: Cut
  /// A key of each tree node of the kept state that lies in a block with an overwritten value.
  package private(set) var staleKeys: [[UInt8]] = []
  package var staleCount: Int { staleBlocks.count }
  /// The writes of records before the cut that stay, since their log entries have signatures.
  package var keptWriteCount: Int {
    logs.flatMap(\.values).count { value in
      switch try? node.records.definition().operation(value) {
      case .change, .write, .edit, .mergeEdit, .once, .resolve, .program, .model(.asSeen), .model(.putVersion): true
      default: false
      }
    }
  }

  private let node: RegistryNode
  private let point: FinalPoint
  private var logs: [FinalPoint.Log]
  private let (view, system): (Hypercore, Hypercore)
  private let systemMarks: BlockMarks
  private var marks: BlockMarks
  private var staleBlocks: Set<UInt64> = []

  /// Plans a compaction. Returns nil if the node has no history before its last `changeCount` changes.
  ///
  /// - Parameter length: keeps every state of the view from this length on. The plan then has no stale blocks, since
  ///   freeing those gives up newer states.
  /// - Throws: `LogError` when a block is missing that must stay.
  package init?(_ node: RegistryNode, keeping changeCount: UInt64, statesFrom length: UInt64? = nil) throws {
    let shown = try node.base.view(RegistryView.name)
    (self.node, view, system) = (
      node, try node.viewLog(), try node.store.get(key: node.base.systemKey, isReadOnly: node.store.isReadOnly)
    )
    let (old, signed) = (try view.cut(), shown.signedLength)
    var changes = try node.records.signed(signed).database().changes(Bounds(gte: Int64(old.start)), reverse: true)
    var end = signed
    for _ in 0..<min(changeCount, signed) where end > old.start { end = try changes.next()?.sequence ?? old.start }
    guard let point = try FinalPoint(node.base, view: shown, atMost: min(end, length ?? end)), point.viewLength > 1
    else { return nil }
    for (log, kept) in [(view, point.viewLength..<signed), (system, point.systemCut.start..<node.base.signedLength)] {
      guard try log.has(kept) else { throw LogError.blockNotAvailable(index: log.wholeLength, length: log.length) }
    }
    (self.point, cut) = (point, Cut(start: point.viewLength, state: max(point.viewLength, old.state)))
    logs = try point.logs(node.base)
    systemMarks = try Self.walk(Hyperbee(system), at: point.systemCut.state, before: point.systemCut.start).all
    let (all, live) = try Self.walk(Hyperbee(view), at: cut.state, before: cut.start)
    let bee = Hyperbee(view)
    marks = all
    guard length == nil else { return }
    let records = try Self.recordIDs(node)
    staleBlocks = Set(
      try all.indexes(notIn: live).filter { sequence in
        guard sequence > 0 else { return false }
        // The key that an index has lost is made of the overwritten value.
        let entry = try bee.get(sequence: sequence)
        return entry.value != nil || !records.contains(entry.key.first ?? 0)
      })
  }

  /// The keys of the replies in the kept state that hold an overwritten or deleted record.
  package func outdatedReplies() throws -> [[UInt8]] { try Replies(node.records.signed(cut.state)).outdatedKeys() }

  /// The keys of the refusals that are older than the kept history, and than the ids that idempotent writes can count on.
  package func expiredRefusals(after age: UInt64 = IdempotencyTable.standardGenerationLength) throws -> [[UInt8]] {
    let length = try node.base.view(RegistryView.name).signedLength
    return try node.records.signed(length).refusalKeys(before: min(cut.start, length - min(length, age)))
  }

  /// The first byte of the keys of records.
  private static func recordIDs(_ node: RegistryNode) throws -> Set<UInt8> {
    Set(try node.definition().collections.map { UInt8(truncatingIfNeeded: $0.id) })
  }

  /// - Returns: the blocks that a state needs, and those of them whose values it has.
  private static func walk(
    _ bee: Hyperbee, at length: UInt64, before end: UInt64, _ visit: (Reach.Node) -> Void = { _ in }
  ) throws -> (all: BlockMarks, live: BlockMarks) {
    var (reach, all, live) = (Reach(version: length), BlockMarks(), BlockMarks())
    all.add(0)
    while let node = try reach.next(in: bee) {
      for sequence in [node.sequence] + node.entries.map(\.sequence) where sequence < end { all.add(sequence) }
      for entry in node.entries where entry.sequence < end { live.add(entry.sequence) }
      visit(node)
    }
    return (all, live)
  }

  /// Updates the plan to the newest signed state. Keeps the states only from there on, if that needs fewer blocks with overwritten values,
  /// and finds the ``staleKeys`` of the others.
  package mutating func review() throws {
    guard node.base.systemKey == system.key else { throw Overtaken() }
    logs = try point.logs(node.base)
    guard !staleBlocks.isEmpty else { return }
    let shown = try node.base.view(RegistryView.name)
    let records = try Self.recordIDs(node)
    var (keys, left) = ([[UInt8]](), Set<UInt64>())
    let (all, _) = try Self.walk(Hyperbee(view), at: shown.signedLength, before: cut.start) { [staleBlocks] node in
      guard staleBlocks.contains(node.sequence) else { return }
      left.insert(node.sequence)
      // Rewriting a record shows it again in the change feed, so prefer other keys.
      func cost(_ entry: Hyperbee.Entry) -> (Int, Int) {
        // ``RetentionClock`` could take a branch or a deletion for a new one.
        let isDated =
          switch entry.key.starts(with: VersionTable.range.gt ?? [])
            ? VersionTable.subject(of: entry.key)?.subject : nil
          {
          case .ref, .deletion: true
          default: false
          }
        return (records.contains(entry.key.first ?? 0) ? 2 : isDated ? 1 : 0, entry.value?.count ?? 0)
      }
      if let cheapest = node.entries.min(by: { cost($0) < cost($1) }) { keys.append(cheapest.key) }
    }
    staleKeys = keys
    if left != staleBlocks { (cut, marks, staleBlocks) = (Cut(start: cut.start, state: shown.signedLength), all, left) }
  }

  /// A log, where it is cut, and which of its earlier blocks stay.
  private typealias Part = (log: Hypercore, cut: Cut, isKept: (UInt64) -> Bool)

  private func open(_ key: Fixed32) throws -> Hypercore {
    try node.store.get(key: key, isReadOnly: node.store.isReadOnly)
  }

  private func parts() throws -> [Part] {
    try [(view, cut, marks.has)] + systemParts()
      + logs.map { (try open($0.key), Cut(start: $0.length, state: 0), $0.needed.contains) } + formerViewParts()
  }

  /// The system view and its former cores. The last state of a former core proves who was a member. Those blocks stay
  /// in all of the cores, since a former core may read them from a later one (docs/internals/adr/0057).
  private func systemParts() throws -> [Part] {
    var proofs = BlockMarks()
    var formers: [Hypercore] = []
    for log in try FormerViews.keys(of: node, named: "_system", limit: .max).map(open) where log.length > 1 {
      // A node that has skipped that state has nothing to keep of it.
      guard let last = try? node.store.read({ try Self.walk(Hyperbee(log), at: log.length, before: log.length).all })
      else { continue }
      proofs.formUnion(last)
      formers.append(log)
    }
    // A block that the present core cannot prove is no proof of anything, and would count as damage.
    let unproven = try system.unconnectedRanges()
    let isKept: (UInt64) -> Bool = { [systemMarks, proofs] block in
      systemMarks.has(block) || proofs.has(block) && !unproven.contains { $0.contains(block) }
    }
    return [(system, point.systemCut, isKept)]
      + formers.map { ($0, Cut(start: min($0.length, point.systemCut.start), state: $0.length), isKept) }
  }

  /// The cores that the view had before the indexers changed. A core that has no state after the cut loses all blocks that
  /// it stores itself.
  private func formerViewParts() throws -> [Part] {
    // Until a majority has confirmed a change of the indexers, the newest signed state is that of a former core.
    let mayEmpty = !node.base.hasUnconfirmedPrologue
    return try FormerViews.keys(of: node, limit: .max).map(open).map { log in
      guard mayEmpty, log.length <= cut.state else { return (log, cut, marks.has) }
      return (log, Cut(start: max(cut.start, log.length), state: cut.state), { _ in false })
    }
  }

  /// How many blocks ``carryOut()`` would delete.
  package func blockCount() throws -> Int {
    var count = 0
    for part in try parts() {
      var start = try part.log.borrowedLength()
      while start < part.cut.start {
        let stored = try part.log.storedBlockIndexes(in: start..<part.cut.start, limit: 1 << 16)
        count += stored.count { !part.isKept($0) }
        start = stored.last.map { $0 + 1 } ?? part.cut.start
      }
    }
    return count
  }

  /// Stores the cuts, so that the node fetches no earlier block any more.
  package func announce() throws {
    try node.store.write {
      try node.base.refresh()
      guard node.base.systemKey == system.key, try view.cut().start <= cut.start, try view.cut().state <= cut.state
      else {
        throw Overtaken()
      }
      try node.base.storeChain()
      for part in try parts() { try part.log.setCut(part.cut) }
      // A log that the node has skipped exists only for its cut, and is one of the registry all the same.
      for writer in logs {
        let log = try node.store.get(key: writer.key)
        guard try log.userData(UserDataKey.referrer) == nil else { continue }
        try log.setUserData(UserDataKey.referrer, node.base.key.bytes)
      }
    }
  }

  /// - Returns: how many blocks it deleted.
  package func carryOut() throws -> Int {
    let count = try parts().reduce(0) {
      try $0 + node.store.thin($1.log, before: min($1.cut.start, $1.log.length), isKept: $1.isKept)
    }
    for log in [view, system] { try log.dropIdleHeads() }
    return count
  }
}
