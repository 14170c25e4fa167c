/// Runs the transactions of a storage, and keeps the states of the logs in use.
///
/// All changes inside one ``write(_:)`` are one commit, even to several logs. Transactions nest: an inner one joins the
/// outer one. Heads and roots stay in memory between transactions. They are read again only when the storage's version
/// shows that another connection has written.
///
/// Use a context, and everything made from it, on one thread at a time.
public final class StoreContext {
  /// The storage of the logs.
  public let storage: any Storage
  /// The current time in milliseconds since 1970, for the timestamps of heads. By default always zero, so that nothing
  /// depends on a clock.
  public var clock: () -> UInt64 = { 0 }

  /// The context that holds the states outside of an atom. This context itself when it does not belong to an atom.
  var mainContext: StoreContext {
    get { outerContext ?? self }
    set { outerContext = newValue }
  }
  private var outerContext: StoreContext?
  weak var owningAtom: Atom?
  var states: [AreaID: AreaState] = [:]
  /// The default states among them. They are also kept by core, since a core can move to another area (ADR 57).
  var defaultStates: [CoreID: AreaState] = [:]
  var cores: [CoreID: CoreState] = [:]
  /// Reads a block unless it has other bytes than its hash says; nil for a storage that cannot rot.
  package var soundBlock: ((UInt64, AreaID) throws -> [UInt8]?)?
  /// The logs that are read like that.
  var checkedCores: Set<CoreID> = []
  private(set) var undoneTransactions: UInt64 = 0
  /// Increases whenever cached heads may be stale: after a commit of another process and after a rollback, but not
  /// after our own commits.
  public private(set) var generation: UInt64 = 0
  /// Increases with every change that this context makes, and whenever ``generation`` does. Inside a transaction, an
  /// equal stamp shows that nothing in the store has changed.
  package var changeStamp: UInt64 { generation &+ ownChanges }
  private var ownChanges: UInt64 = 0
  private var seenVersion: UInt64
  private var kind: TransactionKind?
  /// Whether the open read has no transaction, so that its result may have to be discarded.
  private var isTentative = false
  private var durability = CommitDurability.full
  /// Whether the open transaction began as a relaxed one but now contains changes that must be durable.
  private var needsDurability = false
  /// Whether ``aheadOfDisk(_:)`` is running, and whether it has made a commit that may not be on disk yet.
  private var isAhead = false
  private var owesDurability = false
  /// Whether an inner transaction failed after it had changed something. The outer one can then not commit.
  private var isPoisoned = false
  private var changes = 0
  private var touched: [AreaState] = []
  private var actionsAfterRollback: [() -> Void] = []

  /// Creates a context for a storage without an open transaction.
  public init(_ storage: any Storage) {
    self.storage = storage
    seenVersion = storage.version
  }

  /// Whether a transaction is open.
  public var isInTransaction: Bool { kind != nil }
  /// Whether a write transaction is open.
  public var isWriting: Bool { kind == .write }

  /// Whether no transaction is open, and a new one would find nothing changed.
  public var isCurrent: Bool { kind == nil && storage.isCurrent(seenVersion) }

  /// Whether another connection is writing now, so that a write transaction would have to wait. A thread that must not
  /// block checks this first, and tries again soon.
  public var isWrittenByOthers: Bool { kind == nil && storage.isWrittenByOthers }

  /// Runs `body` as one transaction: all its changes take effect together when it returns, and none when it throws.
  ///
  /// - Parameter durability: whether the commit must survive a power failure. Nil means the durability of the
  ///   transaction that this one joins, else ``CommitDurability/full``. A relaxed transaction that signs a log becomes
  ///   a full one: no peer may learn of a block of ours that a power failure could undo.
  /// - Throws: the error of `body`, an error of the storage, or ``SessionError/writeInsideRead``.
  public func write<R>(durability: CommitDurability? = nil, _ body: () throws -> R) throws -> R {
    if kind == .read { throw SessionError.writeInsideRead }
    if kind == .write {
      if durability == .full { requireDurability() }
      let before = changes
      do { return try body() } catch {
        if changes != before { isPoisoned = true }
        throw error
      }
    }
    self.durability = durability ?? .full
    return try run(.write, body)
  }

  /// Makes the commit of the open transaction wait until it survives a power failure.
  func requireDurability() { if durability == .relaxed { needsDurability = true } }

  /// Whether all commits, of any process, are known to survive a power failure.
  public var isDurable: Bool { storage.isDurable }

  /// Waits until all commits, of any process, survive a power failure.
  ///
  /// Call this before sending blocks of a log that is signed locally, however the store was opened. Another process may
  /// have committed them without waiting, or may have ended before the wait was over. The call costs nothing when there
  /// was no commit since the last one.
  ///
  /// - Throws: an error of the storage, ``SessionError/writeInsideRead`` inside a transaction.
  public func makeDurable() throws {
    guard kind == nil else { throw SessionError.writeInsideRead }
    if !storage.isDurable { try storage.makeDurable() }
    owesDurability = false
  }

  /// Runs `body`, whose commits do not wait for the disk. Its caller must, before it tells anybody of them. Any later transaction
  /// outside such a call waits first, so no reader and no peer of this process sees what a power failure could undo.
  package func aheadOfDisk<R>(_ body: () throws -> R) rethrows -> R {
    isAhead = true
    defer { isAhead = false }
    return try body()
  }

  /// Runs `body` as one read transaction, in which all reads see the same state of the whole store.
  public func read<R>(_ body: () throws -> R) throws -> R {
    if kind != nil { return try body() }
    return try run(.read, body)
  }

  /// Runs `body`, which only reads, like ``read(_:)``. But `body` may run twice: first without a transaction, which is
  /// faster, and again when another connection has committed meanwhile.
  func readAlone<R>(_ body: () throws -> R) throws -> R {
    if kind != nil { return try body() }
    if isAhead || !owesDurability, storage.canRead(at: seenVersion) {
      (kind, isTentative) = (.read, true)
      let result = try? body()
      (kind, isTentative) = (nil, false)
      if let result, storage.canRead(at: seenVersion) { return result }
    }
    return try run(.read, body)
  }

  /// Whether the open read may store something that outlives it.
  var mayRemember: Bool { !isTentative }

  /// Must be called before a read stores anything that outlives it.
  func willRemember() throws { if isTentative { throw SessionError.transactionFailed } }

  /// Runs `body` as one turn of an event loop, in which many reads follow each other. They keep a lock between them,
  /// which is faster. Each of them still sees the newest state, and `body` can write.
  ///
  /// Do not wait for anything inside a turn: the lock keeps the store's write-ahead log from starting again.
  public func turn<R>(_ body: () throws -> R) rethrows -> R {
    guard kind == nil, !storage.keepsReadLock else { return try body() }
    storage.keepsReadLock = true
    defer { storage.keepsReadLock = false }
    return try body()
  }

  private func run<R>(_ new: TransactionKind, _ body: () throws -> R) throws -> R {
    if owesDurability, !isAhead { try makeDurable() }
    switch new {
    case .read: try storage.begin(.read)
    case .write: try storage.beginWrite(isAhead ? .relaxed : durability)
    }
    kind = new
    let version = storage.version
    if version != seenVersion {
      seenVersion = version
      generation &+= 1
    }
    let result: R
    do {
      result = try body()
      if isPoisoned { throw SessionError.transactionFailed }
      for state in touched { try state.store() }
      try storage.commit()
    } catch {
      abandon()
      throw error
    }
    let awaited = needsDurability && !isAhead
    if isAhead, changes != 0 { owesDurability = true }
    needsDurability = false
    do {
      // Wait before any listener learns of the commit.
      if awaited { try storage.makeDurable() }
    } catch {
      finish()
      throw error
    }
    finish()
    return result
  }

  private func abandon() {
    kind = nil
    needsDurability = false
    storage.rollback()
    seenVersion = storage.version
    // A transaction that failed before it changed anything, such as a refused append, leaves the cached state valid.
    guard changes != 0 else { return }
    changes = 0
    undoneTransactions += 1
    // Failed transactions are rare, so simply read everything again.
    generation &+= 1
    isPoisoned = false
    for state in touched { state.didRollBack() }
    touched.removeAll()
    let actions = actionsAfterRollback
    actionsAfterRollback.removeAll()
    for action in actions.reversed() { action() }
  }

  private func finish() {
    kind = nil
    if changes != 0 { seenVersion = storage.version }
    changes = 0
    actionsAfterRollback.removeAll()
    guard !touched.isEmpty else { return }
    let states = touched
    touched.removeAll(keepingCapacity: true)
    for state in states { state.didCommit() }
  }

  /// Must be called before every change to the storage.
  func willChange() {
    precondition(kind == .write, "changes need a write transaction")
    changes += 1
    ownChanges &+= 1
  }

  /// Records that the open transaction changes a state.
  func touch(_ state: AreaState) {
    willChange()
    if !state.isTouched {
      state.isTouched = true
      state.changeCount &+= 1
      touched.append(state)
    }
  }

  /// Runs `action` if the open write transaction is rolled back. Does nothing when there is none.
  public func afterRollback(_ action: @escaping () -> Void) {
    if kind == .write { actionsAfterRollback.append(action) }
  }
}

extension StoreContext {
  /// For an area in an atom, the number of leading blocks that are the same outside.
  func sharedLengthInAtom(_ id: AreaID) -> UInt64? { owningAtom?.overlay.sharedLength(id) }

  /// The shared state of an area, refreshed.
  func state(_ id: AreaID) throws -> AreaState {
    if let state = states[id], !state.isDead {
      try state.refresh()
      if state.id == id { return state }
    }
    try willRemember()
    guard let area = try storage.area(id) else { throw SessionError.closed("read") }
    guard area.name == nil, let moved = defaultStates[area.core], !moved.isDead else { return try adopt(area) }
    try moved.refresh()
    return moved
  }

  /// The shared default state of a core, refreshed.
  func defaultState(of core: CoreID) throws -> AreaState {
    if let state = defaultStates[core], !state.isDead {
      try state.refresh()
      return state
    }
    guard let record = try storage.core(core) else { throw SessionError.closed("read") }
    return try state(record.area)
  }

  /// The default state of a core if it is in memory, and a transaction would neither change it nor wait for the disk.
  func loadedState(of core: CoreID) -> AreaState? {
    guard kind != nil || !owesDurability && isCurrent, let state = defaultStates[core], !state.isDead, !state.isStale
    else { return nil }
    return state
  }

  /// Creates the state of an area that was just read or stored.
  func adopt(_ area: Area) throws -> AreaState {
    let state = try AreaState(area, context: self)
    states[area.id] = state
    if area.name == nil { defaultStates[area.core] = state }
    return state
  }

  /// The shared state of a core, refreshed.
  func core(_ record: CoreRecord) throws -> CoreState {
    if let core = cores[record.id], !core.isDead {
      try core.refresh()
      return core
    }
    try willRemember()
    // The caller may have read the record in an earlier transaction, before the core moved to another area.
    let core = try CoreState(storage.core(record.id) ?? record, context: self)
    cores[record.id] = core
    return core
  }

  /// Makes a rollback of the open transaction forget a core that it stores.
  func forgetOnRollback(_ core: CoreState) {
    afterRollback {
      core.isDead = true
      self.cores[core.record.id] = nil
      guard let state = self.defaultStates.removeValue(forKey: core.record.id) else { return }
      state.isDead = true
      if self.states[state.id] === state { self.states[state.id] = nil }
    }
  }

  /// Makes a rollback of the open transaction forget a draft that it stores.
  func forgetOnRollback(_ state: AreaState) {
    afterRollback {
      state.isDead = true
      self.states[state.id] = nil
    }
  }
}
