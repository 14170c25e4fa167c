import Autobase
import CompactEncoding
import Corestore
import Hypercore
import RegistryNode

/// Watches all nodes of a world, and throws a ``Violation`` as soon as one of these invariants is broken:
///
/// * A log never becomes shorter without a higher fork, except through a power failure.
/// * Two heads of a log with the same length and fork always have the same root hash, on all nodes, unless its writer
///   forged a second history.
/// * The indexed content of a view at some length is the same on all nodes and never changes, unless the indexers are
///   replaced without their votes.
/// * Acknowledged data survives a crash.
/// * A machine does not send signed blocks of its own log before they are durable.
final class Checker {
  private unowned let world: World
  /// The root hashes of all heads seen so far.
  private var heads: [HeadID: (root: Fixed32, node: String)] = [:]
  /// The tree hashes of all views at all indexed lengths seen so far.
  private var indexed: [IndexedID: (root: Fixed32, node: String)] = [:]
  private var seen: [Int: NodeView] = [:]
  /// The logs with two histories.
  private var forks: Set<Fixed32> = []
  /// The logs of writers that continued from an old disk image.
  private var forgedLogs: Set<Fixed32> = []

  private struct HeadID: Hashable {
    let key: Fixed32
    let fork: UInt64
    let length: UInt64
  }

  private struct IndexedID: Hashable {
    /// How often the indexers had been replaced by force. A replacement invalidates what only the lost indexers had
    /// indexed.
    let replacementCount: UInt64
    let view: String
    let length: UInt64
  }

  /// The last known state of one node.
  private struct NodeView {
    var version: UInt64 = .max
    var lengths: [CoreID: (fork: UInt64, length: UInt64)] = [:]
    var indexedLength: UInt64 = 0
    var replacementCount: UInt64 = 0
    /// The acknowledged length of the node's own log.
    var acknowledgedLength: UInt64 = 0
  }

  init(_ world: World) { self.world = world }

  // MARK: Life

  func started(_ node: SimulatedNode) throws {
    var view = seen[node.index] ?? NodeView()
    view.version = .max
    // Indexed data is derived from the logs, and a power failure may undo the commit with it.
    view.indexedLength = 0
    view.lengths.removeAll()
    seen[node.index] = view
    guard let process = node.process else { return }
    let length = process.node.base.local?.length ?? 0
    guard length >= view.acknowledgedLength || node.isRewound else {
      throw Violation("\(node.name) acknowledged \(view.acknowledgedLength) blocks and has \(length) after its start")
    }
  }

  func stopped(_ node: SimulatedNode) { seen[node.index]?.lengths.removeAll() }

  /// The node has told a caller that its data is stored.
  func acknowledged(_ length: UInt64, by node: SimulatedNode) {
    let known = seen[node.index]?.acknowledgedLength ?? 0
    // If commits do not wait for the disk, an acknowledgement survives a crash, but not a power failure.
    guard node.disk.syncsCommits else { return }
    seen[node.index, default: NodeView()].acknowledgedLength = max(known, length)
  }

  /// The node's disk was replaced by an older image.
  func rewound(_ node: SimulatedNode, _ log: Fixed32) {
    seen[node.index] = NodeView()
    forgedLogs.insert(log)
  }

  /// The node lost its database, so its state starts from nothing.
  func wiped(_ node: SimulatedNode) { seen[node.index] = NodeView() }

  // MARK: Steps

  /// Called before frames leave a machine.
  func sending(_ frames: [[UInt8]], _ node: SimulatedNode) throws {
    // Every message about the newest head contains its signature.
    guard !node.disk.isDurable, let head = node.localHead, head.length > node.durableLength,
      let signature = head.signature
    else { return }
    for frame in frames where contains(frame, signature) {
      throw Violation("\(node.name) sends the signature of its log at length \(head.length) before that is durable")
    }
  }

  private func contains(_ frame: [UInt8], _ needle: [UInt8]) -> Bool {
    guard let first = needle.first, frame.count >= needle.count else { return false }
    for start in 0...(frame.count - needle.count) where frame[start] == first {
      if frame[start..<(start + needle.count)].elementsEqual(needle) { return true }
    }
    return false
  }

  /// Checks that a trusted node has noticed each forged log. A node that started from a state of other nodes may have
  /// only the head of one history, without blocks to compare, so it does not count. The second history of a removed
  /// member may reach no other node, since no node fetches its log any more.
  func checkForgedLogs() throws {
    for key in forgedLogs.sorted(by: <) where forks.contains(key) {
      let logs = try world.trusted.compactMap { node -> Hypercore? in
        guard let store = node.process?.store, try store.has(key: key) else { return nil }
        return try store.get(key: key, isReadOnly: true)
      }
      guard logs.contains(where: { $0.length > 0 && $0.contiguousLength == $0.length }) else { continue }
      let isMember = try world.trusted.contains { try $0.process?.node.base.member(key)?.isRemoved == false }
      guard isMember else { continue }
      if !logs.contains(where: \.isFrozen) { throw Violation("no node noticed that the log \(key) has two histories") }
    }
  }

  /// Checks a node after a step. If a power failure could still undo its commits, the check waits until they are
  /// durable; no other node knows them before.
  func stepped(_ node: SimulatedNode) throws {
    guard node.disk.isDurable else { return }
    guard let process = node.process, seen[node.index]?.version != node.disk.storage.version else { return }
    seen[node.index]?.version = node.disk.storage.version
    for record in node.disk.storage.cores() { try check(record, node) }
    // Members with other programs index other content. That no two views are signed follows from the heads.
    guard world.definition == nil else { return }
    try checkIndexed(process.node.base, node)
    try world.versions.checkClaims(of: node)
  }

  private func check(_ record: CoreRecord, _ node: SimulatedNode) throws {
    guard let head = node.disk.storage.area(record.area)?.head else { return }
    let before = seen[node.index]?.lengths[record.id]
    if let before, before == (head.fork, head.length) { return }
    if let before, head.fork < before.fork || head.fork == before.fork && head.length < before.length {
      throw Violation(
        "\(node.name): log \(record.key) went from length \(before.length), fork \(before.fork) to \(head.length), fork \(head.fork)"
      )
    }
    seen[node.index]?.lengths[record.id] = (head.fork, head.length)
    guard head.length > 0, head.signature != nil else { return }
    let id = HeadID(key: record.key, fork: head.fork, length: head.length)
    if let known = heads[id] {
      if known.root == head.rootHash { return }
      forks.insert(record.key)
      guard forgedLogs.contains(record.key) else {
        throw Violation(
          "\(node.name) and \(known.node) hold different heads of log \(record.key) at length \(head.length)")
      }
    } else {
      heads[id] = (head.rootHash, node.name)
    }
  }

  private func checkIndexed(_ base: Autobase, _ node: SimulatedNode) throws {
    // A node with an old disk may reach another result, and no longer counts.
    if node.isRewound { return }
    let status = try base.status()
    guard let system = status.views.last, let process = node.process else { return }
    let replacementCount = status.views.first { $0.name == "_encryption" }?.length ?? 0
    if seen[node.index]?.replacementCount != replacementCount {
      seen[node.index]?.replacementCount = replacementCount
      seen[node.index]?.indexedLength = 0
    }
    let before = seen[node.index]?.indexedLength ?? 0
    guard system.indexedLength >= before else {
      throw Violation("\(node.name): the indexed system went from \(before) to \(system.indexedLength) blocks")
    }
    let isFinal = status.views.dropLast().allSatisfy { $0.length == $0.signedLength }
    guard try isFinal || status.wait != .nothing || !process.driver.status(at: process.now).waits.isEmpty else {
      throw Violation("\(node.name) is behind and cannot tell what it waits for\n" + (try Agreement(world).standing()))
    }
    guard system.indexedLength > before else { return }
    seen[node.index]?.indexedLength = system.indexedLength
    for view in status.views where view.indexedLength > 0 {
      var lengths = [view.indexedLength]
      if view.name == system.name, before > 0 { lengths = Array(before...view.indexedLength) }
      for length in lengths {
        guard let root = try process.treeHash(of: view.key, at: length) else { continue }
        let id = IndexedID(replacementCount: replacementCount, view: view.name, length: length)
        if let known = indexed[id] {
          guard known.root == root else {
            throw Violation(
              "\(node.name) and \(known.node) have indexed different content of \(view.name) at length \(length)")
          }
        } else {
          indexed[id] = (root, node.name)
        }
      }
    }
  }
}
