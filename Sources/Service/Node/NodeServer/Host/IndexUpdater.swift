import Autobase
import Basics
import ByteCoding
import Corestore
import Glibc
import Hypercore
import Pipelines
package import QueryIndex
import Registry
import RegistryNode
import Synchronization

/// Lets a thread keep the index of a node's view, and gives that to lists. No write waits for it. Use it only on the event loop.
package final class IndexUpdater: @unchecked Sendable {
  /// The signed part of the view.
  private struct Goal: Equatable {
    let key: Fixed32
    let length: UInt64
    let definition: Definition
    let cut: Cut

    static func == (a: Goal, b: Goal) -> Bool {
      a.key == b.key && a.length == b.length && a.definition === b.definition && a.cut == b.cut
    }
  }

  /// The bee of a smaller view answers as soon, and the node needs no thread and no memory for an index.
  private static let minimumLength: UInt64 = 4_096
  /// Calls begin an index only for a view whose tree is too large for the cache, since it takes room.
  private static let minimumLengthForCalls: UInt64 = 100_000
  private static let pauseMicroseconds: UInt32 = 100_000
  private static let retryMicroseconds = UInt32(TimeScale.scaled(UInt64(5_000))) * 1_000

  /// Nil once the node has stopped.
  private var node: RegistryNode?
  private let directory: String
  private let reporter: Reporter
  /// What the thread has not taken yet.
  private let goal = Monitor(Goal?.none)
  private let stored = Mutex(QueryIndex())
  private let wasAsked = Atomic(false)
  private let hasStopped = Atomic(false)
  private var isWanted = false
  private var lastGoal: Goal?
  private var tip = IndexTip()

  init(_ node: RegistryNode, directory: String, _ reporter: Reporter) {
    (self.node, self.directory, self.reporter) = (node, directory, reporter)
  }

  /// Keeps the index from now on.
  package func start() {
    isWanted = true
    follow()
  }

  func stop() {
    node = nil
    hasStopped.store(true, ordering: .relaxed)
    goal.change { [lastGoal] in $0 = lastGoal }
  }

  /// Call it whenever the view may have changed.
  func follow() {
    guard isWanted, let view = try? node?.base.view(RegistryView.name), view.signedLength >= Self.minimumLength,
      let definition = try? node?.records.definition(),
      case let new = Goal(
        key: view.key, length: min(view.signedLength, view.length), definition: definition, cut: view.cut),
      new != lastGoal
    else { return }
    // Without a thread, the bee answers.
    if exchange(&lastGoal, with: new) == nil { try? WorkerThread.detach { [self] in fill() } }
    goal.change { $0 = new }
  }

  /// The index of the view at a length; nil when the bee must answer.
  package func index(at length: UInt64) -> QueryIndex? {
    if !isWanted, length >= Self.minimumLengthForCalls { start() }
    guard isWanted, let node, let view = try? node.base.view(RegistryView.name) else { return nil }
    let index = stored.withLock { $0 }
    wasAsked.store(true, ordering: .relaxed)
    if index.isDamaged { goal.change { [lastGoal] in $0 = lastGoal } }
    return try? tip.complete(index, to: length, of: node.records, treeHash: view.treeHash)
  }

  // MARK: On its thread

  /// While writes go on and nobody reads, it rests longer: larger runs need fewer merges.
  private func rest() {
    for _ in 0..<20 {
      let before = goal.change { $0 }
      usleep(Self.pauseMicroseconds)
      if wasAsked.exchange(false, ordering: .relaxed) || goal.change({ $0 }) == before { return }
    }
  }

  private func fill() {
    // On Linux this concerns the calling thread alone. At a lower priority, a busy machine would keep it waiting while it holds
    // a lock of the allocator or of SQLite, and with it the event loop.
    setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 5)
    let indexer = IndexBuilder(folder: directory + "/index")
    var (store, hasFailed) = (Corestore?.none, false)
    while let goal = goal.change(when: { $0 != nil }, { $0.take() }), !hasStopped.load(ordering: .relaxed) {
      do {
        let open =
          try store ?? Corestore(directory: directory, options: StoreOptions(create: false, isReadOnly: true))
        store = open
        let log = try open.get(key: goal.key, isReadOnly: true)
        defer { log.close() }
        // An index is of no use before it reaches the end, and would slow the download.
        if indexer.index.length == 1, log.wholeLength < goal.length {
          throw LogError.blockNotAvailable(index: log.wholeLength, length: goal.length)
        }
        repeat {
          stored.withLock { [index = indexer.index] in $0 = index }
        } while try !hasStopped.load(ordering: .relaxed)
          && indexer.step(
            log, to: goal.length, goal.definition, cut: goal.cut, treeHash: { try log.treeHash(at: $0) })
        StoreOwner.handOver(directory + "/index")
        hasFailed = false
        rest()
      } catch {
        // A new node has the head of the view before its blocks.
        let isWaiting = error is LogError || error is MerkleError
        if !isWaiting, !exchange(&hasFailed, with: true) {
          reporter.problem("the index for reading is behind, so searches are slow: \(error)")
        }
        usleep(isWaiting ? 5 * Self.pauseMicroseconds : Self.retryMicroseconds)
        self.goal.change { $0 = $0 ?? goal }
      }
    }
  }
}
