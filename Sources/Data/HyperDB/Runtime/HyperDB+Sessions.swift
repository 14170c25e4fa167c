import Hyperbee
import Hypercore

extension HyperDB {
  /// Updates the instance to the current log. Drops pending changes when the log has changed.
  public func update() {
    if standing != .whole { updates = Updates() }
    standing = .whole
    if isOutdated { refresh() }
  }

  /// Updates as ``update()`` does, but automatically: when this drops pending changes, the next ``flush()`` must throw.
  func follow() {
    guard isOutdated else { return }
    if standing == .whole, !updates.isEmpty { standing = .lost }
    refresh()
  }

  /// The length and epoch of a log, read together.
  static func position(_ log: any ReadableLog) -> (length: UInt64, epoch: UInt64) {
    (try? log.reading { (log.length, log.epoch) }) ?? (log.length, log.epoch)
  }

  /// Moves on to the current state of the log.
  func refresh() {
    updates = Updates()
    (length, epoch) = HyperDB.position(bee.log)
    view = bee.at(length)
    for watcher in watchers { watcher.body() }
  }

  /// A read-only copy of the current state, including pending changes. Later changes do not affect it.
  public func snapshot() throws -> HyperDB {
    let view = try readable()
    return session(.snapshot, view: role == .snapshot ? view : try bee.checkout(view.version))
  }

  /// A copy of the current state, including pending changes, that collects its own changes.
  ///
  /// When another writer has changed the log, the pending changes are dropped: the transaction begins without them, and
  /// the next ``flush()`` of this instance throws.
  ///
  /// - Throws: ``DatabaseError/transactionNeedsMainInstance``.
  public func transaction() throws -> HyperDB {
    guard !isClosed else { throw DatabaseError.closed }
    guard role == .main else { throw DatabaseError.transactionNeedsMainInstance }
    if standing == .lost, updates.isEmpty { standing = .superseded }
    follow()
    return session(.transaction, view: view)
  }

  private func session(_ role: Role, view: Hyperbee) -> HyperDB {
    let session = HyperDB(
      bee, schema, role, parent: role == .transaction ? self : nil, autoUpdate: false, context: context,
      position: (length, epoch), view: view)
    session.updates = updates
    return session
  }

  /// Closes the instance and drops its pending changes. Any later use throws ``DatabaseError/closed``.
  public func close() {
    isClosed = true
    updates = Updates()
    watchers = []
  }

  /// Calls `body` after each change of the version that reads see. `body` may be called in the middle of a read, and
  /// must not write.
  ///
  /// - Returns: the id to pass to ``unwatch(_:)``.
  public func watch(_ body: @escaping () -> Void) -> Int {
    nextWatcher += 1
    watchers.append((nextWatcher, body))
    return nextWatcher
  }

  /// Stops calling the function that ``watch(_:)`` registered.
  public func unwatch(_ id: Int) { watchers.removeAll { $0.id == id } }
}
