public import Hypercore

#if canImport(Glibc)
internal import Glibc
#endif

/// A storage in one SQLite database in WAL mode. Any number of processes can use it at once.
///
/// A write transaction is `BEGIN IMMEDIATE`: a writer waits for others for at most the busy time-out. A read
/// transaction pins a snapshot and never waits. `Corestore.swift` describes the schema.
public final class SQLiteStorage: Storage {
  /// The directory of the store.
  public let directory: String
  private(set) var database: Database
  private(set) var sql: Statements
  let options: StoreOptions
  private var notifier: ChangeNotifier?
  private(set) var transaction: TransactionKind?
  private var hasWritten = false
  private var isClosed = false
  /// The version that the last transaction saw or made, and its stamp. A stamp from before a read transaction may be too
  /// old, but never too new.
  private var known: (stamp: CommitStamp, version: UInt64)?
  public var keepsReadLock = false {
    didSet { if !keepsReadLock && transaction == nil { database.returnIdleLock() } }
  }
  /// How often the connection waits for the disk.
  var synchronous: Synchronous
  /// Whether transactions currently bypass the write-ahead log.
  var isInBulk = false
  /// The newest state of the database that is known to be on disk.
  var durable: CommitStamp?
  /// The state of the database when the open write transaction began, and how many rows the connection had changed.
  private var started: (stamp: CommitStamp, changes: Int32)?
  /// Whether the open transaction keeps others from copying the write-ahead log.
  private var holdsLog = false
  var names: FileNames
  /// The files beside the database that have blocks.
  var files = KnownFiles()
  var gauge = Checkpoint.Gauge()
  /// How long a write transaction waits for other writers.
  var patienceMilliseconds: Int {
    get { database.busyTimeoutMilliseconds }
    set { database.wait(milliseconds: newValue) }
  }
  /// The high half of ``version``: changes that SQLite's own counter does not show.
  private var rollbacks: UInt64 = 0

  /// Opens the store in `directory`.
  ///
  /// - Throws: ``StoreError``.
  public init(directory: String, options: StoreOptions = StoreOptions()) throws(StoreError) {
    self.directory = directory
    self.options = options
    synchronous = options.durability == .full ? .full : .normal
    let file = FileStamp(directory + "/" + Self.fileName)
    database = try Self.open(directory, options)
    sql = try Statements(database)
    names = FileNames(database: database.fullPath, opened: file)
    if !options.isReadOnly { notifier = ChangeNotifier(directory: directory) }
  }

  // MARK: Transactions

  public func begin(_ kind: TransactionKind) throws {
    try checkBeginning()
    switch kind {
    case .write: return try beginWrite(.full)
    case .read:
      if let known, let index = database.walIndex, database.continueIdleRead(known.stamp, index) { break }
      known = nil
      database.endIdleRead()
      try joinWriters()
      _ = database.ownFiles
      let stamp = database.walIndex?.stamp
      try sql.beginRead.run()
      // The first read takes the snapshot, so it must come before reading the version.
      do { _ = try sql.touchSchema.step() } catch {
        try? sql.rollback.run()
        throw error
      }
      sql.touchSchema.reset()
      known = stamp.map { ($0, version) }
    }
    transaction = kind
  }

  public func beginWrite(_ wanted: CommitDurability) throws {
    try checkBeginning()
    known = nil
    database.wasDiskFull = false
    database.endIdleRead()
    try restoreLostPages()
    if !isInBulk { try set(options.durability == .full && wanted == .full ? .full : .normal) }
    try database.beginWrite(sql.beginWrite)
    if let index = database.walIndex, index.length > 0, index.isCopied { try holdLog(index) }
    started = database.walIndex.map { ($0.stamp, database.changeCount) }
    transaction = .write
  }

  /// Checks that the store is open, and that no transaction is.
  func checkBeginning() throws(StoreError) {
    precondition(transaction == nil, "transactions do not nest")
    if isClosed { throw .system(path: directory, operation: "use", detail: "the store is closed") }
  }

  /// Keeps others from copying the log, which the transaction that has just begun may restart: see ``Checkpoint``.
  private func holdLog(_ index: LogIndex) throws {
    let end = ContinuousClock.now + .milliseconds(patienceMilliseconds)
    while index.isCopied {
      holdsLog = database.lock(.copier)
      if holdsLog { return }
      // Another program is copying, and may need the write lock for that.
      try sql.rollback.run()
      guard ContinuousClock.now < end else {
        throw StoreError.busy(path: database.path, timeoutMilliseconds: patienceMilliseconds)
      }
      usleep(1_000)
      try database.beginWrite(sql.beginWrite)
    }
  }

  public func commit() throws {
    precondition(transaction != nil, "no transaction is open")
    if transaction == .read, known != nil, database.makeIdle(keepsLock: keepsReadLock) {
      transaction = nil
      return
    }
    let writes = transaction == .write && hasWritten
    // A commit to a file without a name would be lost.
    if writes { try checkFiles() }
    try checkStillness()
    try sql.commit.run()
    if writes, let started, database.changeCount != started.changes, let now = database.walIndex?.stamp,
      now.isNext(after: started.stamp)
    {
      // Ours is the only commit between the two stamps. Another process may commit right after them.
      known = (now, version)
      if synchronous != .normal { durable = now }
    }
    didEnd()
    guard writes else { return }
    notifier?.notify()
    if let released = files.table?.takeReleased(), !released.isEmpty { try? removeFiles(released) }
    shortenLog()
  }

  public func rollback() {
    precondition(transaction != nil, "no transaction is open")
    // SQLite may have rolled back itself after a failed statement, for example on a full disk.
    if database.isInTransaction { try? sql.rollback.run() }
    if hasWritten {
      rollbacks += 1
      files.forget()
    }
    didEnd()
    // Repair now what is possible, instead of waiting for the next transaction.
    try? restoreLostPages()
    if names.isLogGone { copyLog(patience: .zero) }
    // A transaction that did not fit has taken the rest of the disk for the log.
    if exchange(&database.wasDiskFull, with: false), names.missing() == nil { emptyLog(patience: .zero) }
  }

  private func didEnd() {
    if holdsLog { database.unlock(.copier) }
    holdsLog = false
    transaction = nil
    hasWritten = false
  }

  public var isWrittenByOthers: Bool { transaction == nil && database.walIndex != nil && database.isLocked(.writer) }

  public var version: UInt64 { rollbacks << 32 | UInt64(database.dataVersion) }

  public func isCurrent(_ version: UInt64) -> Bool {
    guard let known, known.version == version, let index = database.walIndex else { return false }
    return index.stamp == known.stamp
  }

  public func canRead(at version: UInt64) -> Bool { database.hasIdleRead && isCurrent(version) }

  func willWrite() { hasWritten = true }

  /// Forgets the known state of the database, after a change in how it is opened.
  ///
  /// - Parameter isReopened: whether there is a new connection, to the file that the name leads to now.
  func forgetState(isReopened: Bool = false) {
    (known, started, durable) = (nil, nil, nil)
    names = FileNames(database: database.fullPath, opened: isReopened ? nil : names.database)
  }

  /// Empties the write-ahead log and closes the connection, whoever still refers to this object. Later reads and writes fail.
  func close() throws(StoreError) {
    precondition(transaction == nil, "a transaction is open")
    // Closing does that only for the last connection, and other threads may have theirs until the process ends.
    patienceMilliseconds = 1_000
    if !options.isReadOnly, names.missing() == nil { emptyLog(patience: .seconds(1)) }
    // The statements need some connection.
    let none = try Database(path: ":memory:", mode: .create, busyTimeoutMilliseconds: 0)
    try none.execute(Schema.create)
    try replace(none)
    isClosed = true
  }

  /// Replaces the connection by another one to the same store.
  func replace(_ new: Database) throws(StoreError) {
    sql = try Statements(new)
    files.forget()
    new.wait(milliseconds: patienceMilliseconds)
    database = new
    // The versions of two connections cannot be compared.
    rollbacks += 1
    forgetState(isReopened: true)
  }
}
