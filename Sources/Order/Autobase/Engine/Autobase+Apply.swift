import AutobaseOrder
import ByteCoding
import Hypercore

/// State that is kept while one update of the linearizer is applied.
struct AppliedRound {
  var indexedCount = 0
  /// End of the indexed part if a node changes the set of indexers: directly after that node.
  var cut: Int?
  /// Nodes that are both indexed and applied.
  var processed: [Node] = []
  /// The replacement of the indexers that `apply` requested.
  var fork: PendingFork?
  /// Blocks of nodes that were undone, while they may be used again.
  var kept: KeptBlocks?
  /// Whether a new local value has done more than write to the views.
  var hasLocalMemberChange = false
}

extension Autobase {
  /// Applies the changes of a linearizer update, and stores them (docs/reference/formats/autobase.md §6.2).
  ///
  /// - Returns: whether the set of indexers changed, so that the linearizer must be rebuilt.
  func apply(_ update: Linearizer.Update, _ localEntries: PermittedEntries) throws -> Bool {
    // Unlink only at the end: nodes of removed writers are reached through nodes that are already processed.
    defer {
      for node in round.processed { node.unlink() }
      if round.hasLocalMemberChange { localCause = .memberChange }
      round = AppliedRound()
    }
    round.indexedCount = update.indexed.count
    try processAppliedAlready(update)
    try undo(update.undo)
    if info.members == 0 { try system.add(key, isIndexer: true) }
    fastForwardState.minimum = FastForward.defaultMinimum
    try writing { try applyNodes(update, localCount: localEntries.nodes.count) }
    if let fork = round.fork {
      try performFork(fork, localEntries)
      return true
    }
    try index(round.cut ?? round.indexedCount)
    guard round.cut != nil else {
      try flush(localEntries)
      return false
    }
    try migrate(localEntries)
    return true
  }

  /// Handles nodes that became indexed at the position where they were already applied.
  private func processAppliedAlready(_ update: Linearizer.Update) throws {
    var record = 0
    for k in 0..<min(update.indexed.count, update.shared) {
      let node = update.indexed[k]
      if node.batch > 1 { continue }
      shift(node)
      guard record < tip.count else {
        throw AutobaseError.corrupt("this node's list of the log entries that it has applied is incomplete")
      }
      if tip[record].indexers {
        round.cut = k + 1
        return
      }
      record += 1
    }
  }

  /// Removes the nodes of a batch that ends with `node` from its writer's window.
  private func shift(_ node: Node) {
    let window = node.writer
    while window.offset < node.length { round.processed.append(window.take()) }
  }

  private func applyNodes(_ update: Linearizer.Update, localCount: Int) throws {
    var count: UInt64 = 0
    var batch: [AppliedNode] = []
    var k = update.shared
    try announce(update)
    while k < update.length {
      let node = update[k]
      let isIndexed = k < update.indexed.count
      k += 1
      count += 1
      let isRemoved = try system.isRemoved(node.writer.key)
      var effect = ViewEffect.none
      if isRemoved, try isAcceptedOptimistic(node, isIndexed: isIndexed, startsBatch: batch.isEmpty) {
        // The application has accepted the node, and the state includes it.
        effect = .other
      } else if isRemoved && node.writer.indexer == nil {
        if node.batch == 1 {
          record(node, count: count, indexers: false, .none)
          count = 0
          if isIndexed && round.cut == nil { shift(node) }
        }
        continue
      } else {
        try linkRemoved(node)
        system.addHead(node.writer.key, length: node.length, heads: node.heads)
        if let value = node.value, !isRemoved {
          batch.append(
            AppliedNode(
              from: node.writer.key, length: node.length, value: value, heads: node.heads, isIndexed: isIndexed,
              isOptimistic: false))
        }
        if node.batch > 1 { continue }
        if !batch.isEmpty, round.kept?.use(node) == true {
          effect = .blocks(lengths: appliedLengths)
        } else if !batch.isEmpty {
          try delegate(nodeCount: batch.count + update.length - k - localCount)
          effect = try run(batch, node)
          if case .other = effect, k > update.length - localCount { round.hasLocalMemberChange = true }
        }
      }
      let indexers = system.isIndexerUpdate
      if indexers {
        try dropKeptBlocks()
        try setNextKeys()
        effect = .other
      }
      try system.flush(userViews, lengths: appliedLengths)
      record(node, count: count, indexers: indexers, effect)
      count = 0
      batch.removeAll(keepingCapacity: true)
      if isIndexed && round.cut == nil {
        shift(node)
        if indexers { round.cut = k }
      }
    }
    try dropKeptBlocks()
  }

  /// Announces the next batches to the application before any of them is applied.
  private func announce(_ update: Linearizer.Update) throws {
    guard let application = application as? any ForesightedApplication else { return }
    var batches: [[AppliedNode]] = []
    var batch: [AppliedNode] = []
    var removed: [Fixed32: Bool] = [:]
    for k in update.shared..<max(update.length, update.shared) {
      let node = update[k]
      let writer = node.writer.key
      let isRemoved = try removed[writer] ?? system.isRemoved(writer)
      removed[writer] = isRemoved
      if let value = node.value, !isRemoved {
        batch.append(
          AppliedNode(
            from: writer, length: node.length, value: value, heads: node.heads, isIndexed: k < update.indexed.count,
            isOptimistic: false))
      }
      guard node.batch == 1 else { continue }
      if !batch.isEmpty { batches.append(batch) }
      batch.removeAll()
    }
    application.willApply(batches)
  }

  /// Applies the values of a batch that ends with `node`.
  private func run(_ batch: [AppliedNode], _ node: Node) throws -> ViewEffect {
    try dropKeptBlocks()
    let host = ApplyHost(self, node)
    do { try application.apply(batch, host) } catch  where options.closesOnError && !Self.isPause(error) {
      close()
      throw error
    }
    return host.reachesBeyondViews ? .other : .blocks(lengths: appliedLengths)
  }

  /// Whether an error of `apply` is a pause: the work continues later, or with another version of the application.
  private static func isPause(_ error: any Error) -> Bool {
    switch error {
    case AutobaseError.interrupted, LogError.blockNotAvailable, is ApplyPending: true
    default: false
    }
  }

  private func record(_ node: Node, count: UInt64, indexers: Bool, _ effect: ViewEffect) {
    tip.append(
      LinearizerUpdate(
        key: node.writer.key, length: node.length, batch: count, systemLength: system.length, indexers: indexers),
      effect)
  }

  /// Marks the first `count` nodes of the tip as final.
  func index(_ count: Int) throws {
    try tip.index(count) { $0 == system.length ? info : try system.info(at: $0) }
  }

  // MARK: Removed and unknown writers

  /// Makes heads of those nodes of removed writers that a node depends on. They are not applied, but they are part
  /// of what the node has seen.
  private func linkRemoved(_ node: Node) throws {
    guard !node.dependencies.isEmpty else { return }
    var found: [Node] = []
    var seen: Set<ObjectIdentifier> = []
    var stack = [node]
    while let next = stack.popLast() {
      for dependency in next.dependencies where dependency.writer.indexer == nil {
        guard seen.insert(ObjectIdentifier(dependency)).inserted, try system.isRemoved(dependency.writer.key) else {
          continue
        }
        found.append(dependency)
        stack.append(dependency)
      }
    }
    for dependency in found.reversed() {
      guard try system.isLinkable(dependency.writer.key, length: dependency.length) else { continue }
      system.addHead(dependency.writer.key, length: dependency.length, heads: dependency.heads)
    }
  }

  /// Offers an optimistic node to the application. It counts only if the application changes the writer's record.
  private func isAcceptedOptimistic(_ node: Node, isIndexed: Bool, startsBatch: Bool) throws -> Bool {
    guard options.isOptimistic, node.isOptimistic, startsBatch, let value = node.value else { return false }
    try dropKeptBlocks()
    let writer = node.writer.key
    let state = system.checkpoint()
    let lengths = userViews.map { $0.length }
    let before = try system.get(writer)?.length ?? 0
    system.addHead(writer, length: node.length, heads: node.heads)
    let offered = AppliedNode(
      from: writer, length: node.length, value: value, heads: node.heads, isIndexed: isIndexed, isOptimistic: true)
    do {
      try application.apply([offered], ApplyHost(self, node))
      // A writer that was added and removed again still has no nodes.
      if try system.get(writer)?.length ?? 0 != before { return true }
    } catch  where !Self.isPause(error) {
      // An error means that the application refuses the node.
    }
    system.restore(state)
    for (view, length) in zip(userViews, lengths) { try view.truncate(to: length) }
    return false
  }
}
