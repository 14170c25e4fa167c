public import ByteCoding

/// Stores logs: a record for each core and, for each state of a core, an *area* with its head, blocks and tree nodes.
///
/// A storage is one connection, used by one thread. All reads and writes happen inside a transaction: a read
/// transaction sees one unchanging state of the whole store. A write transaction sees that state and its own changes,
/// and takes effect as a whole or not at all. Across all connections and processes only one write transaction can be
/// open at a time.
///
/// An area is a row of *entries*: entry i is block i together with the tree nodes that it completes, which are those
/// with this block as their right-most leaf. To truncate a log to n blocks, remove the entries from n on.
///
/// A default area belongs to the core itself. A named area is a *draft*: it holds the blocks written on top of the
/// first ``Dependency/length`` blocks of another area. The storage does not resolve that layering; its callers do.
///
/// Source: docs/reference/formats/hypercore.md §7, §14.
public protocol Storage: AnyObject {
  // MARK: Transactions

  /// Opens a transaction. No other one may be open on this connection.
  func begin(_ kind: TransactionKind) throws
  /// Opens a write transaction. If `durability` is relaxed, its commit need not wait for the disk.
  func beginWrite(_ durability: CommitDurability) throws
  /// Makes all changes since ``begin(_:)`` visible and, in a durable storage, permanent.
  ///
  /// When it throws, the transaction is still open and must be rolled back.
  func commit() throws
  /// Undoes all changes since ``begin(_:)``.
  func rollback()
  /// A value that changes whenever any connection may have changed the store.
  ///
  /// Read it inside a transaction, or right after a commit.
  var version: UInt64 { get }
  /// Whether a transaction that begins now is certain to find this version. Call it only when no transaction is open.
  func isCurrent(_ version: UInt64) -> Bool
  /// Whether reads outside of a transaction find this version. A read counts only if this is true before and after it;
  /// otherwise its result, or its error, means nothing. Call it only when no transaction is open.
  func canRead(at version: UInt64) -> Bool
  /// Whether read transactions may keep their lock for the next one, because more of them follow at once.
  var keepsReadLock: Bool { get set }
  /// Whether another connection has a write transaction open, so that a new one would have to wait. Read it only when
  /// no transaction is open.
  var isWrittenByOthers: Bool { get }
  /// Whether all commits, of any connection, are known to survive a power failure. Read it only when no transaction is
  /// open.
  var isDurable: Bool { get }
  /// Waits until all commits, of any connection, survive a power failure. No transaction may be open.
  func makeDurable() throws

  // MARK: The store

  /// A value that belongs to the whole store.
  func property(_ key: String) throws -> [UInt8]?
  /// Sets a value that belongs to the whole store.
  func setProperty(_ key: String, _ value: [UInt8]) throws

  // MARK: Cores

  func core(_ id: CoreID) throws -> CoreRecord?
  /// The record of the core with this discovery key.
  func core(discoveryKey: Fixed32) throws -> CoreRecord?
  /// Stores a new core. When `area` is nil, creates a default area with an empty head.
  func insertCore(_ new: NewCore, area: AreaID?) throws -> CoreRecord
  /// Replaces the mutable fields of a record.
  func updateCore(_ record: CoreRecord) throws
  /// All cores, in the order in which they were stored.
  func cores() throws -> [CoreRecord]

  // MARK: Aliases

  /// The core stored under a name.
  func core(alias: Alias) throws -> CoreID?
  /// Adds a name to a core, or moves the name from another core.
  func setAlias(_ alias: Alias, core: CoreID) throws
  /// All names, or only those of a namespace or core, ordered by namespace and name.
  func aliases(namespace: Fixed32?, core: CoreID?) throws -> [(alias: Alias, core: CoreID)]

  // MARK: Areas

  /// The record of an area.
  func area(_ id: AreaID) throws -> Area?
  /// The draft of a core with this name.
  func draft(named name: String, of core: CoreID) throws -> Area?
  func drafts(of core: CoreID) throws -> [Area]
  /// The areas that share a prefix of `area`.
  func dependents(of area: AreaID) throws -> [Area]
  /// Stores a new draft.
  func insertDraft(named name: String, of core: CoreID, head: Head, dependency: Dependency?) throws -> Area
  /// Replaces the mutable fields of a record.
  func updateArea(_ area: Area) throws
  /// Deletes an area with its content.
  func deleteArea(_ id: AreaID) throws

  // MARK: Blocks and tree nodes

  /// The block at `index` of an area.
  func block(_ index: UInt64, in area: AreaID) throws -> [UInt8]?
  /// Whether a block is stored.
  func hasBlock(_ index: UInt64, in area: AreaID) throws -> Bool
  /// Indexes of the stored blocks in `range`, ascending, at most `limit`.
  func blockIndexes(_ range: Range<UInt64>, in area: AreaID, limit: Int) throws -> [UInt64]
  /// The first index from `start` on without a stored block.
  func firstMissingBlock(from start: UInt64, in area: AreaID) throws -> UInt64
  /// Whether all blocks of a range are stored. Need not look beyond it.
  func hasBlocks(_ range: Range<UInt64>, in area: AreaID) throws -> Bool
  /// The tree node with a flat-tree index.
  func node(_ index: UInt64, in area: AreaID) throws -> TreeNode?
  /// Flat-tree indexes of the stored nodes of the entries in `range`, ascending.
  func nodeIndexes(_ range: Range<UInt64>, in area: AreaID) throws -> [UInt64]

  /// Stores new entries from `index` on: the blocks, and in `nodes` all nodes that they complete, for each block the
  /// leaf first and then upwards.
  func appendEntries(_ blocks: [[UInt8]], nodes: [TreeNode], from index: UInt64, in area: AreaID) throws
  /// Stores or replaces a block. Keeps the nodes of its entry.
  func putBlock(_ block: [UInt8], at index: UInt64, in area: AreaID) throws
  /// Stores nodes, replacing those with the same index.
  func putNodes(_ nodes: [TreeNode], in area: AreaID) throws
  /// Stores or replaces blocks, and stores nodes of any entries. Keeps nodes that are already stored.
  func putEntries(_ blocks: [StoredBlock], nodes: [TreeNode], in area: AreaID) throws
  /// Copies the entries of a range from another area to the same indexes, replacing those already there.
  func copyEntries(_ range: Range<UInt64>, from source: AreaID, to target: AreaID) throws
  /// Deletes the blocks in a range, but not their nodes.
  func deleteBlocks(_ range: Range<UInt64>, in area: AreaID) throws
  /// Deletes entries with their blocks and nodes.
  func deleteEntries(_ range: Range<UInt64>, in area: AreaID) throws

  // MARK: Blocks in files

  /// Leaves the bytes of blocks to a file. The storage deletes its own, and reads them from the file from now on.
  func leave(_ blocks: FiledBlocks, in area: AreaID) throws
  /// The blocks of an area that lie in files, ascending.
  func filedBlocks(in area: AreaID) throws -> [FiledBlocks]
  /// The first index from `start` on whose block the storage itself does not have. It may lie in a file.
  func firstBlockElsewhere(from start: UInt64, in area: AreaID) throws -> UInt64
  /// If a file has the block at `start`, the first missing block after it. Otherwise `start`.
  func endInFiles(from start: UInt64, in area: AreaID) throws -> UInt64

  // MARK: Small local values

  /// A value that is never sent to peers, by key.
  func userData(_ key: String, in area: AreaID) throws -> [UInt8]?
  /// Sets a value; nil removes it.
  func setUserData(_ key: String, _ value: [UInt8]?, in area: AreaID) throws
  /// The keys of all values in an area, ascending.
  func userDataKeys(in area: AreaID) throws -> [String]
  /// A value of the application's table for an area, by key.
  func local(_ key: [UInt8], in area: AreaID) throws -> [UInt8]?
  /// Sets a value in the application's table; nil removes it.
  func setLocal(_ key: [UInt8], _ value: [UInt8]?, in area: AreaID) throws
  /// The entries of the application's table with a key of at least `lower` and below `upper` (nil: no bound),
  /// ascending, at most `limit`.
  func locals(
    from lower: [UInt8], to upper: [UInt8]?, in area: AreaID, limit: Int
  ) throws
    -> [(key: [UInt8], value: [UInt8])]
}

extension Storage {
  /// Stores blocks and nodes one by one.
  public func putEntries(_ blocks: [StoredBlock], nodes: [TreeNode], in area: AreaID) throws {
    for block in blocks { try putBlock(Array(block.bytes), at: block.index, in: area) }
    try putNodes(nodes.filter { try node($0.index, in: area) == nil }, in: area)
  }

  /// Looks for the first missing block.
  public func hasBlocks(_ range: Range<UInt64>, in area: AreaID) throws -> Bool {
    try firstMissingBlock(from: range.lowerBound, in: area) >= range.upperBound
  }

  /// Throws: such a storage keeps all blocks itself.
  public func leave(_ blocks: FiledBlocks, in area: AreaID) throws {
    throw SessionError.storageConflict("This kind of storage cannot keep blocks in separate files")
  }
  /// Returns none: such a storage keeps all blocks itself.
  public func filedBlocks(in area: AreaID) throws -> [FiledBlocks] { [] }
  /// The first missing block, in a storage that keeps all blocks itself.
  public func firstBlockElsewhere(from start: UInt64, in area: AreaID) throws -> UInt64 {
    try firstMissingBlock(from: start, in: area)
  }

  /// Returns `start`: such a storage keeps all blocks itself.
  public func endInFiles(from start: UInt64, in area: AreaID) throws -> UInt64 { start }

  /// Returns false: without a transaction the version is unknown.
  public func isCurrent(_ version: UInt64) -> Bool { false }
  /// Returns false: such a storage needs a transaction for each read.
  public func canRead(at version: UInt64) -> Bool { false }
  /// False: such a storage has no lock to keep.
  public var keepsReadLock: Bool {
    get { false }
    set {}
  }
  /// Returns false, for storages with a single connection.
  public var isWrittenByOthers: Bool { false }
  /// Begins a transaction with the default durability.
  public func beginWrite(_ durability: CommitDurability) throws { try begin(.write) }
  /// Returns true: a storage without a disk has nothing to wait for.
  public var isDurable: Bool { true }
  /// Does nothing.
  public func makeDurable() throws {}
}

public enum TransactionKind: Sendable {
  /// Sees one unchanging state of the store.
  case read
  /// Sees the same, and may change the store.
  case write
}
