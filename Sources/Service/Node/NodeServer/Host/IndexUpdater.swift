import Autobase
import Basics
import ByteCoding
import Corestore
import Glibc
import Hyperbee
import Hypercore
import Pipelines
package import QueryIndex
import Registry
import RegistryNode
import Synchronization
import Transport

/// Keeps the query index of a node's view up to date on a background thread, so that no write waits for indexing.
package final class IndexUpdater: @unchecked Sendable {
  /// What to index: the signed part of the view.
  private struct Goal: Equatable {
    let key: Fixed32
    let length: UInt64
    let definition: Definition
    let cut: Cut

    static func == (a: Goal, b: Goal) -> Bool {
      a.key == b.key && a.length == b.length && a.definition === b.definition && a.cut == b.cut
    }
  }

  /// A shorter view gets no index: its B-tree answers as fast, without the extra thread and memory.
  private static let minimumLength: UInt64 = 4_096
  /// The view length from which a query starts indexing. An index takes space, so the B-tree must outgrow its cache.
  private static let minimumLengthForCalls: UInt64 = 100_000
  /// Applied changes go to the indexing thread in lists of at least so many blocks, since each list costs two tree hashes.
  private static let minimumListCount: UInt64 = 1_024
  /// The most memory for lists that wait for the indexing thread. The thread reads further blocks from the store.
  private static let maximumWaitingByteCount = 16 << 20
  private static let pauseMicroseconds: UInt32 = 100_000
  private static let retryMicroseconds = UInt32(TimeScale.scaled(UInt64(5_000))) * 1_000

  /// The node's event loop, while the node runs.
  var loop: TransportLoop?
  /// Nil once the node has stopped.
  private var node: RegistryNode?
  private let directory: String
  private let reporter: Reporter
  /// The newest goal, until the indexing thread takes it.
  private let goal = Monitor(Goal?.none)
  /// The changes that were applied and signed since the indexing thread took its last goal.
  private let applied = Mutex([AppliedChanges]())
  private let stored = Mutex(QueryIndex())
  private let wasAsked = Atomic(false)
  private let hasStopped = Atomic(false)
  private var isWanted = false
  private var lastGoal: Goal?
  private var tip = IndexTip()

  init(_ node: RegistryNode, directory: String, _ reporter: Reporter) {
    (self.node, self.directory, self.reporter) = (node, directory, reporter)
  }

  /// Turns indexing on.
  package func start() {
    loop?.assertOnThread()
    isWanted = true
    follow()
  }

  func stop() {
    loop?.assertOnThread()
    (node, loop) = (nil, nil)
    hasStopped.store(true, ordering: .relaxed)
    goal.change { [lastGoal] in $0 = lastGoal }
  }

  /// Passes the signed state of the view to the indexing thread. Call it whenever the view may have changed.
  func follow() {
    loop?.assertOnThread()
    guard isWanted, let view = try? node?.base.view(RegistryView.name), view.signedLength >= Self.minimumLength,
      let definition = try? node?.newestDefinition(),
      case let new = Goal(
        key: view.key, length: min(view.signedLength, view.length), definition: definition, cut: view.cut),
      new != lastGoal
    else { return }
    // If the thread cannot start, queries read the B-tree.
    if exchange(&lastGoal, with: new) == nil { try? WorkerThread.detach { [self] in runIndexing() } }
    passOnChanges(of: view, before: new.length)
    goal.change { $0 = new }
  }

  /// Gives the indexing thread the signed changes that this process has applied, so that the thread need not read them.
  private func passOnChanges(of view: View, before length: UInt64) {
    guard let list = node?.records.bee.takeChanges(before: length, minimumCount: Self.minimumListCount) else { return }
    // Without the hash the list is dropped, and the thread reads its blocks from the store.
    guard let treeHash = try? view.treeHash(at: list.blocks.upperBound) else { return }
    applied.withLock { waiting in
      let byteCount = waiting.reduce(list.byteCount) { $0 + $1.list.byteCount }
      if byteCount <= Self.maximumWaitingByteCount { waiting.append(AppliedChanges(list, treeHash: treeHash)) }
    }
  }

  /// The index of the view at a length; nil if the query must read the B-tree.
  package func index(at length: UInt64) -> QueryIndex? {
    loop?.assertOnThread()
    if !isWanted, length >= Self.minimumLengthForCalls { start() }
    guard isWanted, let node, let view = try? node.base.view(RegistryView.name) else { return nil }
    let index = stored.withLock { $0 }
    wasAsked.store(true, ordering: .relaxed)
    if index.isDamaged { goal.change { [lastGoal] in $0 = lastGoal } }
    return try? tip.complete(index, to: length, of: node.records, treeHash: view.treeHash)
  }

  // MARK: Indexing thread

  /// Pauses between updates: for up to two seconds while writes go on and nobody reads, as larger runs need fewer
  /// merges.
  private func pause() {
    for _ in 0..<20 {
      let before = goal.change { $0 }
      usleep(Self.pauseMicroseconds)
      if wasAsked.exchange(false, ordering: .relaxed) || goal.change({ $0 }) == before { return }
    }
  }

  private func runIndexing() {
    // On Linux this affects only the calling thread. At an even lower priority, a busy machine would starve the thread
    // while it holds a lock of the allocator or of SQLite, and so block the event loop.
    setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 5)
    let builder = IndexBuilder(folder: directory + "/index")
    var (store, hasFailed) = (Corestore?.none, false)
    while let goal = goal.change(when: { $0 != nil }, { $0.take() }), !hasStopped.load(ordering: .relaxed) {
      do {
        let changes = applied.withLock { exchange(&$0, with: []) }
        let open =
          try store ?? Corestore(directory: directory, options: StoreOptions(create: false, isReadOnly: true))
        store = open
        let log = try open.get(key: goal.key, isReadOnly: true)
        defer { log.close() }
        // An index is of no use before it reaches the end, and would slow the download.
        if builder.index.length == 1, log.wholeLength < goal.length {
          throw LogError.blockNotAvailable(index: log.wholeLength, length: goal.length)
        }
        repeat {
          stored.withLock { [index = builder.index] in $0 = index }
        } while try !hasStopped.load(ordering: .relaxed)
          && builder.step(
            log, to: goal.length, goal.definition, cut: goal.cut, applied: changes,
            treeHash: { try log.treeHash(at: $0) })
        StoreOwner.handOver(directory + "/index")
        hasFailed = false
        pause()
      } catch {
        // A new node has the head of the view before its blocks.
        let isWaiting = error is LogError || error is MerkleError
        if !isWaiting, !exchange(&hasFailed, with: true) {
          reporter.problem("cannot update the query index, so searches are slow: \(error)")
        }
        usleep(isWaiting ? 5 * Self.pauseMicroseconds : Self.retryMicroseconds)
        self.goal.change { $0 = $0 ?? goal }
      }
    }
  }
}
