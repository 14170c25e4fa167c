import AutobaseOrder
public import ByteCoding
import Hypercore

extension Autobase {
  /// Number of blocks of the system view, including the provisional tip.
  public var length: UInt64 { system.length }
  /// Number of system blocks that a quorum of indexers signed.
  public var signedLength: UInt64 { system.view.fixedLength }
  /// The key of the core that holds the system view. It changes with the set of indexers; writers name it in their
  /// nodes.
  public var systemKey: Fixed32 { system.view.key }
  /// The latest info of the system view, including the provisional tip.
  public var info: SystemInfo { system.info }

  /// Whether values can be appended. They cannot once two histories of the local log were found.
  public var isWritable: Bool {
    guard let ownLog, !isClosed, !storage.isReadOnly, !isRecovering, !ownLog.hasConflict else { return false }
    if ownLog.key == key && info.members == 0 { return true }
    return (try? system.isRemoved(ownLog.key)) == false
  }

  /// Whether the local writer's nodes are votes.
  public var isIndexer: Bool { ownLog.map { linearizer.window($0.key)?.indexer != nil } ?? false }

  /// Whether the local writer was added as an indexer but has no linked node yet.
  public var isPendingIndexer: Bool {
    guard let ownLog, ownLog.key != key, ownLog.length == 0 else { return false }
    return info.pendingIndexers.contains(ownLog.key)
  }

  /// The local log if this store can write it. Without the secret key, the log only keeps the state stored next to
  /// it, and its blocks come from peers.
  var ownLog: (any LocalLog)? { local.flatMap { $0.keyPair == nil ? nil : $0 } }

  /// All views, the system view last.
  var allViews: [View] { userViews + [encryption, system.view] }

  /// Rebuilds the linearizer from the indexed state.
  func restart() throws {
    let start = try graphStart(at: indexedLength, indexedInfo)
    linearizer = Linearizer(start)
    let reopened = readers.keys
    (readers, fedCount) = (ReaderSet(), 0)
    if let local { try openReader(local.key) }
    for writer in start.writers { try openReader(writer) }
    for writer in reopened { try openReaderIfPossible(writer) }
    try openWakeupsAndSources()
  }

  func openWakeupsAndSources() throws {
    for writer in wakeups {
      try openReaderIfPossible(writer.key, announcedLength: writer.length)
    }
    try openSources()
  }

  func messages(of writer: Fixed32) throws -> LoggedMessages {
    if let local, local.key == writer { return LoggedMessages(log: local, keys: keys) }
    return LoggedMessages(log: try storage.writer(writer), keys: keys)
  }

  /// Starts reading a writer's log, after its indexed part.
  @discardableResult
  func openReader(_ writer: Fixed32) throws -> WriterReader {
    if let reader = readers[writer] { return reader }
    let window: WriterWindow
    if let open = linearizer.window(writer) {
      window = open
    } else {
      window = linearizer.open(writer, offset: try system.member(writer, at: indexedLength)?.length ?? 0)
    }
    let source = try messages(of: writer)
    let reader = WriterReader(key: writer, source: source, window: window)
    if mayWrite { try source.log.remember(UserDataKey.referrer, key.bytes) }
    readers.insert(reader)
    storage.afterRollback { [weak self] in self?.lifeCycle = .stale }
    return reader
  }

  /// Does the same if the writer's record in the system view is stored. After a fast-forward it may be missing; the
  /// next advance then fetches it.
  func openReaderIfPossible(_ writer: Fixed32, announcedLength: UInt64 = 0) throws {
    do {
      let reader = try openReader(writer)
      reader.announcedLength = max(reader.announcedLength, announcedLength)
    } catch LogError.blockNotAvailable {
      system.view.clearNeeded()
      wantedWriters.append(writer)
    }
  }

  /// Starts reading a writer that peers have announced.
  public func hintWriter(_ writer: Fixed32) throws { try openReader(writer) }

  // MARK: Catching up

  /// Puts the nodes of the stored tip back into the graph. If the tip does not fit the indexed state, drops it, so
  /// that it is applied again (docs/reference/formats/autobase.md §13.2).
  func catchUp() throws {
    do {
      try takeState()
    } catch  where Self.isCorruption(error) && allViews.allSatisfy({ $0.needed.isEmpty }) {
      try restoreWholeState()
      try load()
      try takeState()
    }
  }

  private func takeState() throws {
    if try needsMigration() {
      try migrate(.none)
      try restart()
    } else if try !takeTip() {
      try dropTip()
      // Another instance has just stored this tip, and would only store the same again.
      if delegatedTip != nil { delegation = .never }
    }
  }

  /// Whether the state that the base moved to ends with a change of indexers, so that the views must move on to new
  /// cores.
  private func needsMigration() throws -> Bool {
    guard let boot = tip.boot, boot.fastForwarding || boot.indexersUpdated, !indexedInfo.indexers.isEmpty else {
      return false
    }
    let keys = try indexedInfo.indexers.map { indexer in
      try ViewSet.manifest(of: indexer.key, storage).signers.first?.publicKey ?? indexer.key
    }
    return keys != system.view.manifest.signers.map(\.publicKey)
  }

  /// Opens the members that have nodes which are not indexed, or all members while there are few.
  func openMembers() throws {
    awaitsMembers = false
    for writer in info.indexers.map({ $0.key }) + info.pendingIndexers + info.heads.map({ $0.key }) {
      try openReaderIfPossible(writer)
    }
    do {
      let members = try system.allMembers().filter { !$0.member.isRemoved }
      for (writer, member) in members where readers[writer] == nil {
        let isBehind = try storage.writer(writer).length > member.length
        if members.count <= options.activeWriters || isBehind { try openReader(writer) }
      }
    } catch LogError.blockNotAvailable {
      // After a fast-forward, part of the list is missing. Meanwhile, peers announce the writers with new nodes.
      system.view.clearNeeded()
      awaitsMembers = system.view.storage.missingRange != nil
    }
  }

  var haveMembersArrived: Bool { awaitsMembers && system.view.storage.missingRange == nil }

  /// Does the same without writing. A tip that does not fit stays stored but does not enter the graph; the next
  /// call that writes starts over and repairs it.
  func catchUpReading() throws {
    guard lifeCycle == .loaded else { return }
    lifeCycle = storage.isReadOnly ? .current : .stale
    guard try takeTip() else { return try restart() }
    if isPassive, lifeCycle == .stale { lifeCycle = .seen }
  }

  func takeTip() throws -> Bool {
    guard tip.boot?.indexersUpdated != true, try mapTip(), try feedTip() else { return false }
    // Discard the first result: it only repeats the stored tip.
    _ = linearizer.update()
    return true
  }

  /// Finds the position of each view in the tip's list of views; false if that cannot be told.
  private func mapTip() throws -> Bool {
    guard system.length == tip.systemLength else { return false }
    for (i, checkout) in info.views.enumerated() {
      if i < indexedInfo.views.count {
        if indexedInfo.views[i].key == checkout.key { continue }
        // After a change of the indexers, the tip lists the cores to which the views will move.
        guard tip.all.contains(where: \.indexers) else { return false }
        userViews.first { $0.mappedIndex == i }?.systemKey = checkout.key
      } else {
        guard let view = userViews.first(where: { $0.mappedIndex == nil && $0.key == checkout.key }) else {
          return false
        }
        view.mappedIndex = i
      }
    }
    return userViews.allSatisfy { $0.length == info.length(of: $0) }
  }

  private func feedTip() throws -> Bool {
    for record in tip.all.dropFirst(fedCount) {
      let reader = try openReader(record.key)
      guard reader.window.length + record.batch == record.length else { return false }
      while reader.window.length < record.length {
        guard case .added = try reader.loadBatch(into: linearizer, open: { try openReader($0) }) else {
          return false
        }
      }
      guard reader.window.length == record.length else { return false }
    }
    return true
  }

  /// Drops the tip and rebuilds the linearizer from the indexed state.
  func dropTip() throws {
    try truncate(to: indexedLength)
    tip.reset()
    try restart()
  }

  /// Truncates the system view, and every other view to the length that the system view then gives
  /// (docs/reference/formats/autobase.md §6.2, §7.4).
  ///
  /// - Parameter isForking: whether signed blocks may be dropped, because the views move to new cores.
  func truncate(to length: UInt64, isForking: Bool = false) throws {
    func truncate(_ view: View, to length: UInt64) throws {
      if isForking { try view.rewind(to: length) } else { try view.truncate(to: length) }
    }
    try writing {
      if length < system.length { try truncate(system.view, to: length) }
      try system.reset()
      for view in userViews {
        if let index = view.mappedIndex, index < info.views.count {
          view.systemKey = info.views[index].key
          try truncate(view, to: info.views[index].length)
        } else {
          view.mappedIndex = nil
          let indexers = try info.indexers.map { try ViewSet.manifest(of: $0.key, storage) }
          view.systemKey = try nextManifest(view, length: 0, indexers).key
          try truncate(view, to: 0)
        }
      }
      try truncate(encryption, to: info.encryptionLength)
      for view in userViews where view.length < info.length(of: view) {
        throw AutobaseError.corrupt(
          "the view \(view.name) is missing blocks: it has only "
            + "\(view.length), but the system log says that it has more")
      }
      guard system.length == length else {
        throw AutobaseError.corrupt("the system log has only \(system.length) blocks, but should have \(length)")
      }
    }
  }

  /// Runs `body` with all views open for writing.
  func writing<R>(_ body: () throws -> R) rethrows -> R {
    for view in allViews { view.isOpenForWriting = true }
    defer { for view in allViews { view.isOpenForWriting = false } }
    return try body()
  }
}
