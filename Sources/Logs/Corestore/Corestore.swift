public import ByteCoding
public import Hypercore
public import HypercoreCrypto

/// A store of logs, or a namespace of one.
///
/// Use a store, and everything made from it, on one thread at a time, for example in an actor. Threads that work in
/// parallel each open the directory.
///
/// A store keeps many logs in one directory. A program finds them by name, key, discovery key, manifest or key pair, and can
/// write several in one transaction. Any number of processes can use the store at once.
///
/// ```swift
/// let store = try Corestore(directory: "/srv/node")          // or Corestore.inMemory()
/// let log = try store.get(name: "local")                      // created on first use; writable
/// try log.append(block: Array("hello".utf8))                  // one durable commit
/// try store.write {                                           // several logs, one commit
///   try log.append([…])
///   try other.truncate(to: 3)
/// }
/// try store.read { for i in 0..<log.length { try log.block(at: i) } }   // one unchanging state
/// let child = store.namespace("registry")                     // names of its own, same keys and storage
/// ```
///
/// ## Names and keys
///
/// | value | rule |
/// |---|---|
/// | primary key | 32 bytes, random when the store is created |
/// | namespace | 32 zero bytes at the root; `H( ns ‖ name )` for a child |
/// | key pair of a name | Ed25519 from the seed `H[primary key]( NS ‖ ns ‖ name )`, NS = `namespace("corestore", 0)` |
/// | core of a name | manifest with that one signer in the default signer namespace; its hash is the core key |
///
/// A name that is stored as an alias opens the core to which it refers, whatever its manifest.
///
/// ## Files of a store
///
/// | file | content |
/// |---|---|
/// | `store.db`, `-wal`, `-shm` | everything except secrets: one SQLite database in WAL mode |
/// | `secrets/seed` | the primary key, 32 raw bytes, mode 0600 |
/// | `secrets/<public key in hex>` | the 64-byte secret key of a core without a name |
/// | `store.db-journal` | the old pages during a ``Corestore/writeInBulk(_:)``, for a rollback |
/// | `files/` | large contents of drives, named by their SHA-256 |
/// | `reserve` | space that a full disk gives up, so that contents can be deleted |
/// | `damaged-KEY-INDEX` | empty: a reader has found this block damaged |
/// | `notify` | eight bytes, rewritten after each commit; waiting processes watch this file |
///
/// ## Schema of `store.db`
///
/// `application_id` is 0x68797053, `user_version` the schema version: 1; 2 with the table `files`; 3 when that
/// points into the folder `files`. Integers are 64 bits, keys and hashes are blobs of 32 bytes.
///
/// | table | row |
/// |---|---|
/// | `meta(key, value)` | store-wide values; `primary_key_check` = `H[primary key]("hypertools primary key")`; `earlier_key` the same for a primary key that is older than the database; `place` identifies the database file and its folder; `namespace_<hash in hex>` the name of a namespace: the hash of its parent, then its name |
/// | `cores(id, discovery_key, key, manifest, public_key, frozen, area)` | one for each core; `manifest` encoded, NULL until it is known; `public_key` of the key pair that writes it here; `area` of its default state |
/// | `aliases(namespace, name, core)` | names |
/// | `areas(id, core, name, dependency_area, dependency_length, fork, length, byte_length, root_hash, signature, timestamp, contiguous_length, remote_contiguous_length)` | one for each state of a core: `name` is NULL for the default state, else that of a draft; a draft, or a former view, shares the first `dependency_length` blocks of `dependency_area`; the rest is its head |
/// | `blocks(id, nodes, value)` | `id` = area · 2^40 + block index; `value` the block, NULL when it is not in the database; `nodes` the tree nodes with this block as their right-most leaf, by depth, the leaf first, 40 bytes each: size (8 bytes, little endian), hash (32 bytes); all zero, or missing at the end, when a node is not stored |
/// | `files(id, count, path, offset, block_size, size, modified)` | `count` blocks from `id` on that lie in a file, from `offset` on, each of `block_size` bytes except the last one of the file; `path` is absolute, or relative to the store for files in the folder around it; `size` and `modified` (nanoseconds) are those of the complete file, NULL while it arrives |
/// | `user_data(area, key, value)` | small values by text key |
/// | `local(area, key, value)` | the application's table for a log |
///
/// A block in a file is used only if it has its hash; otherwise it counts as missing.
///
/// The blocks of a state below `dependency_length` are stored in the area on which it depends. Ids are never reused, but two
/// cores can exchange their default areas (docs/internals/adr/0057).
/// Node i is in the row of block (right-most leaf of i) / 2, at byte (depth of i) · 40.
///
/// ## Durability
///
/// All processes see a commit at once. Whether it also survives a power failure depends on the options of the store and
/// on the transaction. With ``StoreOptions/Durability/full`` a commit waits for the disk, unless it is a relaxed one,
/// which contains only data that peers can send again. ``makeDurable()`` waits for all commits. A power failure can
/// undo only the newest commits, from the last one backwards, and only those that were not waited for.
///
/// Invariants after any crash: the roots of every head are stored and hash to `root_hash`; the signature of a default
/// state is valid; no block or node lies beyond the end of its log.
///
/// Source: docs/reference/formats/hypercore.md §6, §12, §14.
public final class Corestore {
  /// The transactions of the store, and the logs in use.
  public let context: StoreContext
  /// The primary key and the secret keys.
  public let secrets: any SecretStore
  /// The namespace of the names passed to ``get(name:create:key:isReadOnly:)``.
  public let namespace: Fixed32
  /// The manifest version of new cores.
  public var manifestVersion: UInt64 = 1
  /// Whether the store was opened for reading only.
  public let isReadOnly: Bool
  let keys: PrimaryKeyBox
  /// The parent of this namespace, and its name there. Nil at the root.
  private(set) var origin: (parent: Corestore, name: [UInt8])?

  /// Creates a store on any storage.
  ///
  /// - Parameter primaryKey: for tests and restored stores. Nil uses the stored key, or a random one for a new store.
  /// - Throws: ``StoreError/otherPrimaryKey(path:)`` when the store has another key.
  public convenience init(
    storage: any Storage, secrets: any SecretStore, primaryKey: Fixed32? = nil, isReadOnly: Bool = false
  ) throws {
    let context = StoreContext(storage)
    let keys = try PrimaryKeyBox(context, secrets, given: primaryKey, isReadOnly: isReadOnly)
    self.init(context, secrets, keys, namespace: StoreDerivation.rootNamespace, isReadOnly: isReadOnly)
  }

  /// Opens the store in a directory. Creates it unless the options forbid that.
  ///
  /// - Throws: ``StoreError``; ``UnsafeWriteError`` when a copied store is opened for writing.
  public convenience init(
    directory: String, options: StoreOptions = StoreOptions(), primaryKey: Fixed32? = nil
  ) throws {
    try self.init(unchecked: directory, options, primaryKey: primaryKey)
    // Only files in the real file system have a place.
    if !options.isReadOnly, options.fileSystem == nil { try claimPlace() }
  }

  /// Opens the store without refusing a copy.
  convenience init(unchecked directory: String, _ options: StoreOptions, primaryKey: Fixed32? = nil) throws {
    let storage = try SQLiteStorage(directory: directory, options: options)
    try self.init(
      storage: storage, secrets: SecretDirectory(storeDirectory: directory), primaryKey: primaryKey,
      isReadOnly: options.isReadOnly)
    context.clock = SystemClock.milliseconds
    context.soundBlock = storage.soundBlock
  }

  /// Creates a store in memory, which is gone when the object is released.
  public static func inMemory(primaryKey: Fixed32? = nil) throws -> Corestore {
    try Corestore(storage: MemoryStorage(), secrets: MemorySecrets(), primaryKey: primaryKey)
  }

  private init(
    _ context: StoreContext, _ secrets: any SecretStore, _ keys: PrimaryKeyBox, namespace: Fixed32, isReadOnly: Bool
  ) {
    self.context = context
    self.secrets = secrets
    self.keys = keys
    self.namespace = namespace
    self.isReadOnly = isReadOnly
  }

  // MARK: Transactions

  /// Runs `body` as one transaction over any number of logs: all its changes take effect when it returns, and none when
  /// it throws. Transactions nest; the outermost one commits.
  ///
  /// - Parameter durability: whether the commit must survive a power failure; see
  ///   ``StoreContext/write(durability:_:)``.
  @discardableResult
  public func write<R>(durability: CommitDurability? = nil, _ body: () throws -> R) throws -> R {
    try context.write(durability: durability, body)
  }

  /// Runs `body` as one transaction, optimised for filling a store that has no logs yet. It is like
  /// ``write(durability:_:)``, but writes each page once instead of twice. Other processes that open the store wait
  /// until it is done.
  ///
  /// If the store has logs, or another process has it open, it is an ordinary transaction, during which others can
  /// read.
  @discardableResult
  public func writeInBulk<R>(_ body: () throws -> R) throws -> R {
    guard let storage = context.storage as? SQLiteStorage, !context.isInTransaction, try storage.beginBulk() else {
      return try write(body)
    }
    defer { storage.endBulk() }
    return try write(body)
  }

  /// Runs `body` as one read transaction, in which all reads see the same state of the whole store. It is faster than
  /// many separate reads.
  @discardableResult
  public func read<R>(_ body: () throws -> R) throws -> R { try context.read(body) }

  /// Whether another process is writing to the store now; see ``StoreContext/isWrittenByOthers``.
  public var isWrittenByOthers: Bool { context.isWrittenByOthers }

  /// How long a write transaction waits for other writers, in milliseconds. The initial value comes from the options.
  public var patienceMilliseconds: Int {
    get { (context.storage as? SQLiteStorage)?.patienceMilliseconds ?? 0 }
    set { (context.storage as? SQLiteStorage)?.patienceMilliseconds = newValue }
  }

  /// Whether all commits, of any process, are known to survive a power failure.
  public var isDurable: Bool { context.isDurable }

  /// Waits until all commits survive a power failure. Call this before sending a block of a log that is signed locally.
  /// It costs nothing when there was no commit since the last call.
  public func makeDurable() throws { try context.makeDurable() }

  /// Whether commits wait for the disk unless they are relaxed.
  package var waitsForDisk: Bool { (context.storage as? SQLiteStorage)?.options.durability == .full }

  /// Checks that the files of the store are still where they were opened. Every commit does that. A process that only
  /// waits for changes should call this now and then, because a file that was moved, replaced or removed will never
  /// show any.
  ///
  /// - Throws: ``StoreUnavailable``.
  public func checkFiles() throws(StoreUnavailable) { try (context.storage as? SQLiteStorage)?.checkFiles() }

  /// Closes the store now instead of when its last user is released, which a process that exits does not wait for.
  package func close() throws(StoreError) { try (context.storage as? SQLiteStorage)?.close() }

  // MARK: Names and key pairs

  /// The namespace with a name below this one.
  public func namespace(_ name: String) -> Corestore { namespace(Array(name.utf8)) }

  /// The namespace with a name below this one.
  public func namespace(_ name: [UInt8]) -> Corestore {
    let child = StoreDerivation.namespace(of: namespace, name: name)
    let store = Corestore(context, secrets, keys, namespace: child, isReadOnly: isReadOnly)
    store.manifestVersion = manifestVersion
    store.origin = (self, name)
    return store
  }

  /// The key pair of a name in this namespace. It is always the same.
  ///
  /// - Throws: ``StoreError/secretsMissing(path:)``.
  public func keyPair(named name: String) throws -> KeyPair {
    try keyPair(of: Alias(namespace: namespace, name: Array(name.utf8)))
  }

  func keyPair(of alias: Alias) throws -> KeyPair {
    StoreDerivation.keyPair(primaryKey: try keys.required(), namespace: alias.namespace, name: alias.name)
  }

  /// The primary key.
  ///
  /// - Throws: ``StoreError/secretsMissing(path:)``.
  public func primaryKey() throws -> Fixed32 { try keys.required() }
}
