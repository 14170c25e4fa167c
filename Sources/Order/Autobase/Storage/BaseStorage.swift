public import ByteCoding
public import Hypercore
public import HypercoreCrypto

/// The store of a base. Everything that a base writes in one ``write(_:)`` takes effect together or not at all.
public protocol BaseStorage: AnyObject {
  /// Whether the store cannot be written.
  var isReadOnly: Bool { get }
  /// Runs `action` if the open write transaction is rolled back, because objects opened during it are then invalid.
  func afterRollback(_ action: @escaping () -> Void)
  /// Runs `body` as one transaction. Transactions nest; the outermost one commits.
  func write<R>(_ body: () throws -> R) throws -> R
  /// Runs `body` as one transaction. With `isRelaxed`, the commit need not survive a power failure, because its
  /// content can be computed or fetched again.
  func write<R>(isRelaxed: Bool, _ body: () throws -> R) throws -> R
  /// Runs `body` so that all its reads see the same state.
  func read<R>(_ body: () throws -> R) throws -> R
  /// A number that is different after every change to the store, by this process or another one. Read it inside a
  /// transaction. Nil if the storage does not count changes.
  var changeStamp: UInt64? { get }
  /// The default log of the local writer, which is the core named `local`. Nil if there is none yet and the store
  /// has no secret to create it.
  func defaultLocal() throws -> (any LocalLog)?
  /// The log with this key, for the local state stored next to it. Its key pair may be missing.
  func local(key: Fixed32) throws -> any LocalLog
  /// The log that belongs to a key pair.
  func local(_ keyPair: KeyPair) throws -> any LocalLog
  /// The key pair with this name, derived from the store's secret.
  func keyPair(named name: String) throws -> KeyPair
  /// Whether the store holds any data of a core.
  func isStored(_ key: Fixed32) throws -> Bool
  /// The log of a writer; an empty log if none of it is stored yet.
  func writer(_ key: Fixed32) throws -> any WriterLog
  /// The view core that a manifest describes, created if necessary.
  func view(_ manifest: Manifest) throws -> any ViewStorage
  /// The view core with this key, if it is stored.
  func view(key: Fixed32) throws -> (any ViewStorage)?
  /// Creates a view core with all blocks of `old`. The first `manifest.prologue.length` of them count as signed.
  func move(_ old: any ViewStorage, to manifest: Manifest) throws -> any ViewStorage
  /// Stores a core that consists of exactly the blocks of its prologue.
  func storeStatic(_ manifest: Manifest, blocks: [[UInt8]]) throws
}

extension BaseStorage {
  public var changeStamp: UInt64? { nil }
}

/// The log of a writer.
public protocol WriterLog: ReadableLog {
  /// The core key.
  var key: Fixed32 { get }
  /// Number of blocks from the start of the log that are stored without a gap.
  var contiguousLength: UInt64 { get }
  /// The first index from which on all blocks up to `end` are stored; `end` if the last of them is missing.
  func firstStored(below end: UInt64) throws -> UInt64
  /// The manifest, if it is known.
  var manifest: Manifest? { get }
  /// Whether two conflicting signatures of the log were found: its writer has signed two histories, and the stored
  /// copy accepts no more blocks.
  var hasConflict: Bool { get }
  /// Returns a small local value, which is never sent to peers.
  func userData(_ key: String) throws -> [UInt8]?
  /// Sets a small local value, or removes it if `value` is nil.
  func setUserData(_ key: String, _ value: [UInt8]?) throws
}

extension WriterLog {
  /// Logs in memory cannot conflict.
  public var hasConflict: Bool { false }
  public func firstStored(below end: UInt64) throws -> UInt64 { contiguousLength >= end ? 0 : end }

  /// Sets a small local value, but writes only if it has changed.
  func remember(_ key: String, _ value: [UInt8]) throws {
    if try userData(key) != value { try setUserData(key, value) }
  }
}

/// The log of the local writer.
public protocol LocalLog: WriterLog {
  /// The key pair that signs the log and, if the writer is an indexer, the views; nil if the secret key is missing.
  var keyPair: KeyPair? { get }
  /// Appends and signs blocks, inside a transaction.
  func append(_ blocks: [[UInt8]]) throws
  /// All local records, in ascending order of their keys.
  func records() throws -> [(key: [UInt8], value: [UInt8])]
  /// Sets a local record, or removes it if `value` is nil.
  func setRecord(_ key: [UInt8], _ value: [UInt8]?) throws
}
