import ByteCoding
import Hyperbee
import Hypercore

extension Autobase {
  /// Discards the state in memory and reads it from the store. Views stay the same objects, but their ``View/fork``
  /// changes.
  ///
  /// The base does this by itself after a failure, and when another process has written.
  public func reload() throws {
    guard !isClosed else { throw AutobaseError.closed }
    queue.removeAll()
    wantedWriters.removeAll()
    let isTipInGraph = [.current, .seen].contains(lifeCycle) && linearizer.tipCount > 0
    func read() throws { try load(keepingGraph: isTipInGraph) }
    // A node in another process may end a draft at any time.
    try storage.isReadOnly ? storage.read(read) : read()
  }

  /// Reads the stored state. If it is damaged, returns to an earlier one that is complete.
  func load(dropsTip: Bool = false, keepingGraph: Bool = false) throws {
    lifeCycle = .stale
    let boot = try local?.userData(UserDataKey.boot).map { try BootRecord(decoding: $0) }
    // A record of version 0 can be wrong about the views.
    if boot?.version == 0, mayWrite { try restoreWholeState() }
    do {
      try loadState(keepingGraph: keepingGraph)
      if dropsTip {
        try dropTip()
        try flush(.none)
        lifeCycle = .current
      }
    } catch  where Self.isCorruption(error) && mayWrite && allViews.allSatisfy({ $0.needed.isEmpty }) {
      // Blocks that are merely not fetched yet, after a fast-forward, are no damage: wait for them instead.
      try restoreWholeState()
      try loadState()
    }
  }

  /// Whether an error means that the stored data contradicts itself.
  static func isCorruption(_ error: any Error) -> Bool {
    switch error {
    case AutobaseError.corrupt, is DecodingError, is MerkleError, is BeeError, LogError.blockNotAvailable: true
    default: false
    }
  }

  /// - Parameter keepingGraph: whether to keep the nodes of the tip if another process has only added to it. At a site that is cut
  ///   off, each commit would otherwise make the other stages read all its writes again.
  private func loadState(keepingGraph: Bool = false) throws {
    let boot = try local?.userData(UserDataKey.boot).map { try BootRecord(decoding: $0) }
    let before = (count: self.tip.count, length: system.length, hash: system.view.treeHash)
    let isKept = try keepingGraph && boot == self.tip.boot && self.tip.readNewRecords(in: local as? StoredWriterLog)
    var tip = try isKept ? self.tip : AppliedTip(local?.records() ?? [], boot)
    if let delegatedTip { tip.takeEffects(of: delegatedTip) }
    let cores: ViewSet
    if let boot {
      guard let core = try storage.view(key: boot.key) else {
        throw AutobaseError.corrupt("the system log \(boot.key) is not in the store")
      }
      core.show(tip.systemLength)
      let linked = try core.manifest.linked?.first.flatMap { try storage.view(key: $0) }
      encryption = try View(
        name: ViewSet.encryptionName, storage: linked ?? storage.view(identity.genesisManifest(ViewSet.encryptionName)))
      try keys.update(encryption)
      system = try SystemView(View(name: SystemView.name, storage: core, keys: keys))
      system.view.isWorking = activity != .none
      tip.begin(at: boot.systemLength, try system.info(at: boot.systemLength))
      cores = try ViewSet(tip.indexedInfo, system: core, linked: linked, identity, application.viewNames, storage)
    } else {
      cores = try ViewSet(genesis: identity, application.viewNames, storage)
      cores.system.show(tip.systemLength)
      system = try SystemView(View(name: SystemView.name, storage: cores.system, keys: keys))
    }
    // A compaction may have dropped the hashes of the state that is in memory. Then that state is of no use either.
    if isKept, system.length < before.length || (try? system.view.treeHash(at: before.length)) != before.hash {
      return try loadState()
    }
    encryption = try View(name: ViewSet.encryptionName, storage: cores.encryption)
    self.tip = tip
    for (view, core) in zip(userViews, cores.user) {
      let index = core.mappedIndex ?? info.views.firstIndex { $0.key == core.storage.key }
      try view.reload(core.storage, length: index.map { $0 < info.views.count ? info.views[$0].length : 0 } ?? 0)
      view.mappedIndex = core.mappedIndex
    }
    system.reservedViews = cores.reservedViews
    recovery = try local?.userData(UserDataKey.recovering) == nil ? nil : recovery ?? RecoveryWatch()
    abstains = try local?.userData(UserDataKey.abstains) != nil
    signatures.dropOwn()
    wakeups = try storedWakeups()
    if isKept {
      fedCount = before.count
      try openWakeupsAndSources()
    } else {
      try restart()
    }
    try openMembers()
    try noticeLostTail()
    if mayWrite {
      for view in allViews { try view.storage.remember(name: view.name, of: key) }
    }
    lifeCycle = .loaded
  }

  /// Whether another process has changed the stored state since it was read.
  var isStale: Bool {
    if lifeCycle == .stale { return true }
    let stamp = storage.changeStamp
    if let stamp, stamp == currentStamp { return false }
    guard !differsFromStore else { return true }
    currentStamp = stamp
    return false
  }

  private var differsFromStore: Bool {
    if let local {
      // A process that indexes nodes writes the boot record, which may then name other view cores.
      let boot = try? local.userData(UserDataKey.boot).map { try BootRecord(decoding: $0) }
      if boot != tip.boot { return true }
      // One that applies the tip again comes to the same lengths, but numbers the records from 0.
      if let key = tip.lastStoredKey, (try? (local as? StoredWriterLog)?.hasRecord(key)) == false { return true }
      if ((try? local.userData(UserDataKey.recovering)) != nil) != isRecovering { return true }
      if lifeCycle != .loaded, local.keyPair != nil, let reader = readers[local.key],
        local.length != reader.window.length
      {
        return true
      }
    }
    // A process that starts or ends a tip changes the system view, too.
    return system.view.isStale || system.view.storage.isStale || userViews.contains { $0.isStale }
  }
}
