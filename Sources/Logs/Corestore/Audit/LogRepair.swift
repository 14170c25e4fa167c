public import ByteCoding
public import Hypercore

/// The result of a repair, or of a dry run.
public struct LogRepair: Sendable, Equatable {
  /// The core key.
  public let key: Fixed32
  /// Number of hashes that were computed again from sound blocks.
  public internal(set) var mendedHashes = 0
  /// The lost blocks, ascending. Peers that have the log can send them again.
  public internal(set) var lostBlocks: [Range<UInt64>] = []
  /// The lost drafts. A draft is not signed, so only its author can make it again.
  public internal(set) var lostDrafts: [String] = []
  /// Whether the head is signed. If not, the log cannot be repaired and stays unchanged.
  public internal(set) var isHeadSigned = true

  /// Whether the log was damaged.
  public var isNeeded: Bool { mendedHashes > 0 || !lostBlocks.isEmpty || !lostDrafts.isEmpty || !isHeadSigned }
}

extension Corestore {
  /// Repairs a damaged log: computes damaged hashes again where the blocks below are correct, and deletes damaged
  /// blocks, so that replication fetches them again. Keeps everything that is sound.
  ///
  /// - Parameters:
  ///   - blocks: the blocks to repair, along with the hashes between them and the head; nil for all blocks.
  ///   - isDryRun: whether to leave the store unchanged.
  /// - Throws: ``StoreError``, also when pages of the file are damaged.
  public func repair(_ record: CoreRecord, blocks: Range<UInt64>? = nil, isDryRun: Bool = false) throws -> LogRepair {
    func repair() throws -> LogRepair {
      var mender = LogMender(record, context.storage, isDryRun: isDryRun, blocks: blocks ?? 0..<BlockID.limit)
      try mender.run()
      return mender.repair
    }
    return isDryRun ? try read(repair) : try write(repair)
  }

  /// Repairs all logs of a store that no other process uses yet. Empties a log whose head is not signed, so that it is
  /// fetched again.
  public static func repair(directory: String) throws {
    let storage = try SQLiteStorage(directory: directory, options: StoreOptions(create: false))
    let context = StoreContext(storage)
    try context.write {
      for record in try storage.cores() {
        var mender = LogMender(record, storage, isDryRun: false)
        try mender.run()
        if !mender.repair.isHeadSigned { try storage.empty(record) }
      }
    }
  }
}

extension SQLiteStorage {
  /// Empties a log, as if no block had been fetched yet. Keeps the user data.
  fileprivate func empty(_ record: CoreRecord) throws {
    for draft in try drafts(of: record.id) { try deleteArea(draft.id) }
    // Former views have no blocks without this log.
    for borrower in try dependents(of: record.area) { try core(borrower.core).map(empty) }
    try deleteEntries(0..<BlockID.limit, in: record.area)
    let head = Head.empty
    let hash = head.rootHash.description
    try database.execute(
      """
      INSERT OR REPLACE INTO areas(id, core, fork, length, byte_length, root_hash, timestamp)
      VALUES(\(record.area.rawValue), \(record.id.rawValue), 0, 0, 0, x'\(hash)', 0)
      """)
  }
}
