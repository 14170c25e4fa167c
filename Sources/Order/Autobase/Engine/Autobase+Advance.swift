import AutobaseOrder
package import ByteCoding
import Corestore
import Hypercore

extension Autobase {
  /// Processes all new blocks in the logs, appends the queued values, and brings the views up to date, all in one
  /// transaction. If nothing is queued, the commit need not survive a power failure.
  ///
  /// After a fast-forward, a view's block that must be read for this may be missing. Then the base does nothing
  /// until it is stored: see ``missingBlocks`` and ``wantedCores``.
  ///
  /// - Throws: the errors of `apply` and of the store. Then nothing is stored, the queue is dropped, and the next
  ///   call starts from the previous state.
  public func advance() throws {
    if isPassive, queue.isEmpty, (storage as? CorestoreStorage)?.store.context.isWriting != true {
      return try refresh()
    }
    guard try isBehind() else { return }
    let queued = queue
    do {
      try change(isRelaxed: queue.isEmpty, waits: true) { try advanceUntilIdle() }
    } catch LogError.blockNotAvailable(let index, let length) {
      guard !missingBlocks.isEmpty else { throw LogError.blockNotAvailable(index: index, length: length) }
      queue = queued
    }
  }

  /// Orders all that is stored, whatever the ``intake``, and in a passive base too. An append would take only one round first.
  package func orderAll() throws {
    intake = Intake()
    try change(isRelaxed: true) { try advanceUntilIdle() }
  }

  /// For each view, the blocks that could not be read because they are not stored.
  public var missingBlocks: [(view: String, blocks: [UInt64])] {
    allViews.filter { !$0.needed.isEmpty }.map { ($0.name, $0.needed.sorted()) }
  }

  /// Whether ``advance()`` may have something to do. It costs one read of the store, and does not block writers.
  public func isBehind() throws -> Bool {
    try hasStoreFailed || storage.read { hasNews && !allViews.contains { $0.isWaiting } }
  }

  /// Whether the store has failed the last change. Only another change ends that, so ``advance()`` makes one even if nobody
  /// repeats the first.
  package var hasStoreFailed: Bool { if case .storeFailed = failure { true } else { false } }

  /// Most calls to ``advance()`` come because something might have changed. This check keeps them from blocking
  /// writers.
  private var hasNews: Bool {
    lifeCycle != .current || !queue.isEmpty || !wantedWriters.isEmpty || signatures.hasNews || isStale
      || haveMembersArrived
      || readers.all.contains { !$0.isIdle && !$0.isFrozen && $0.isWanted(intake) || $0.hasMissingBlock }
  }

  /// Runs `body` in a transaction, after making sure that memory and store agree.
  ///
  /// - Parameter waits: whether the base should wait for blocks of views that could not be read. Otherwise it
  ///   continues without them.
  func change<R>(isRelaxed: Bool = false, waits: Bool = false, _ body: () throws -> R) throws -> R {
    guard !isClosed else { throw AutobaseError.closed }
    if let interruption { throw AutobaseError.interrupted(interruption) }
    try delegate(nodeCount: 0)
    for view in allViews { view.clearNeeded() }
    activity = .writing
    defer { activity = .none }
    var hasBegun = false
    do {
      let result = try storage.write(isRelaxed: isRelaxed) {
        hasBegun = true
        // The transaction may be part of a larger one, which can fail later.
        storage.afterRollback { [weak self] in self?.lifeCycle = .stale }
        if isStale || lifeCycle == .seen { try reloadKeepingQueue() }
        let result = try body()
        // Only this base has changed the store since then.
        currentStamp = storage.changeStamp
        return result
      }
      (failure, delegatedTip) = (nil, nil)
      // The work succeeded, so it did not need the blocks that could not be read.
      for view in allViews { view.clearNeeded() }
      return result
    } catch {
      // A passive base makes no change by itself, so it would keep the failure. Its caller has the error.
      failure = !isPassive && (error is StoreError || error is StoreUnavailable) ? .storeFailed("\(error)") : nil
      // If the transaction never began, memory has not changed either.
      if hasBegun { lifeCycle = .stale }
      if !waits { for view in allViews { view.clearNeeded() } }
      queue.removeAll()
      if case AutobaseError.interrupted(let reason) = error { failure = .interrupted(reason) }
      if case AutobaseError.manifestUnknown(let key) = error { neededManifests.insert(key) }
      throw error
    }
  }

  /// Makes memory agree with the store, without writing. After a failure, also one of a transaction around the
  /// base's own, memory may hold changes that were never stored. The next call that writes refreshes by itself;
  /// call this before reading on after an error.
  ///
  /// - Throws: `LogError.blockNotAvailable` if a required block is not stored, after a fast-forward; see
  ///   ``missingBlocks``.
  public func refresh() throws {
    guard !isClosed else { return }
    if storage.isReadOnly { return try catchUpReading() }
    activity = .looking
    defer { activity = .none }
    try storage.read {
      if isStale { try reloadKeepingQueue() }
      try catchUpReading()
    }
  }

  /// Runs `body`, which only reads. Other processes change the views of a passive base all the time, so `body` then gets
  /// the newest state, and one that lasts.
  package func reading<R>(_ body: () throws -> R) throws -> R {
    guard isPassive else { return try body() }
    return try storage.read {
      try refresh()
      return try body()
    }
  }

  /// The blocks of views that somebody has tried to read, and that are not stored.
  package var unreadBlocks: [(core: Fixed32, index: UInt64)] {
    allViews.flatMap { view in view.missingBlocks(all: false).map { (view.key, $0.lowerBound) } }
  }

  private func reloadKeepingQueue() throws {
    let queued = queue
    try reload()
    queue = queued
  }

  func advanceUntilIdle() throws {
    if lifeCycle == .loaded { try catchUp() }
    lifeCycle = .current
    if haveMembersArrived { try openMembers() }
    localCause = !queue.isEmpty && isIndexer ? .vote : .none
    defer { localCause = .none }
    while true {
      let taken = try takeRemote()
      try noticeLostTail()
      if isRecovering && !queue.isEmpty { throw AutobaseError.notWritable }
      let localEntries = try takeQueue()
      if let update = linearizer.update() {
        let hasNewIndexers = try apply(update, localEntries)
        if hasNewIndexers { try restart() }
        if options.isStepwise, queue.isEmpty {
          lifeCycle = .halfway
          break
        }
        if hasNewIndexers { continue }
      } else if try assemble() {
        try flush(.none)
      }
      if taken > 0 || !wantedWriters.isEmpty { continue }
      // The local vote may have made a piece of a backlog final, and nothing else would bring the next one.
      if !localEntries.nodes.isEmpty, !intake.limits.isEmpty { continue }
      if queue.isEmpty { break }
      guard !localEntries.nodes.isEmpty else {
        throw AutobaseError.corrupt("this node's log refers to log entries that are not in the store")
      }
    }
    try confirmHandover()
    closeFlushedReaders()
    try storeWakeups()
  }

  // MARK: Loading

  /// Adds the new nodes of all open logs to the graph; returns their number.
  private func takeRemote() throws -> Int {
    for writer in wantedWriters { try openReader(writer) }
    wantedWriters.removeAll()
    let keys = readers.keys
    if keys.count == 1, readers[keys[0]]?.isIdle == true { return 0 }
    // Each round may apply the whole tip again, so short rounds beside a long tip would take quadratic time.
    let limit = max(options.nodesPerRound, options.isStepwise || linearizer.tipCount < 4_096 ? 0 : linearizer.tipCount)
    return try ReaderSet.load(
      keys, into: linearizer, limit: limit, intake: intake, known: { readers.keys }, open: { try openReader($0) })
  }
}
