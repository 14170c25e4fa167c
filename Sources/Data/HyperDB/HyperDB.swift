public import CompactEncoding
public import Hyperbee
public import Hypercore

/// A database in a log, a snapshot of it, or a transaction.
///
/// An instance has no locks: only one caller may use it at a time. Reads see the log at the time when the instance was
/// made or last updated, with the instance's pending changes.
///
/// A database has collections of typed records, with any number of indexes, in one bee. A `db.json` describes the collections and
/// indexes, a `schema.json` the records. This module interprets both (``DatabaseSchema``), and makes the next version
/// of a `db.json` (``DatabaseBuilder``).
///
/// ## The definition
///
/// `{version, offset, schema: [entry…]}`. Every entry has an id. One counter, which starts at `offset`, numbers
/// collections and indexes in the order of the file. New entries are appended, so that ids never change.
///
/// | entry | members |
/// |---|---|
/// | collection | name, namespace, id, type 1, version, versionField, indexes, schema, derived, key, trigger |
/// | index | name, namespace, id, type 2, version, collection, unique, deprecated, key |
///
/// ## Keys and values in the bee
///
/// | | key | value |
/// |---|---|---|
/// | record | UINT id, then the primary key fields | the record without its primary key fields |
/// | index | UINT id, then the index fields, then, unless unique, the primary key fields | the record's **key** |
///
/// Keys are encoded by ``IndexEncoder``: numbers and numeric enums as UINT, strings as STRING, bytes as BUFFER,
/// booleans as BOOL. Values are structs of ``Hyperschema`` without their key fields. Only fields at the top are left
/// out; the fields of a dotted path stay in the value. When the collection has a version above 0 and no `versionField`,
/// `00` and a `uint` version precede the struct: the lower of the definition's version and the collection's.
///
/// An index has one key per record, or any number when a function maps records to keys. Every record is indexed: a key
/// field that is null or missing counts as "", 0, false or no bytes. Only a missing number is refused.
///
/// ## Changes
///
/// Inserts and deletes are collected, and ``HyperDB/flush()`` writes them as one batch. Each is compared with the
/// record at the last update of the instance, never with other pending changes: inserting the stored value drops a
/// pending change, inserting another value replaces it. For each maintained index, in order, the keys that only the old
/// record has are deleted, then those that only the new record has are put. An index contains an old record only if the
/// record's version is at least the index's.
///
/// The batch runs from the newest change to the oldest. For each change it writes the index keys first, then the record
/// itself. With more than one change, only the first operation on an index key is carried out, so the newest change
/// decides.
///
/// Source: docs/reference/formats/databases.md §5, §6.
public final class HyperDB {
  /// The definition in use.
  public let schema: DatabaseSchema
  /// The underlying bee.
  public let bee: Hyperbee
  /// The role of the instance.
  public let role: Role
  /// Passed to the functions of mapped indexes.
  public let context: Value

  /// The roles of instances.
  public enum Role: Sendable {
    /// Follows the log and can make transactions.
    case main
    /// Collects its own changes and closes when they are written.
    case transaction
    /// Is read-only.
    case snapshot
  }

  let parent: HyperDB?
  let autoUpdate: Bool
  /// The bee at the version that reads see.
  var view: Hyperbee
  var length: UInt64
  var epoch: UInt64
  var updates = Updates()
  var standing = Standing.whole
  var isClosed = false
  var watchers: [(id: Int, body: () -> Void)] = []
  var nextWatcher = 0

  /// Makes a database in a log, which may be empty.
  ///
  /// - Parameters:
  ///   - autoUpdate: whether every call first updates the instance to the current log. When another writer has changed
  ///     the log, this drops pending changes, and the next ``flush()`` throws.
  ///   - context: passed to the functions of mapped indexes.
  public convenience init(
    _ log: any ReadableLog, _ schema: DatabaseSchema, autoUpdate: Bool = false, context: Value = .undefined
  ) {
    self.init(Hyperbee(log), schema, autoUpdate: autoUpdate, context: context)
  }

  /// Makes a database in a bee.
  public convenience init(
    _ bee: Hyperbee, _ schema: DatabaseSchema, autoUpdate: Bool = false, context: Value = .undefined
  ) {
    let position = HyperDB.position(bee.log)
    self.init(
      bee, schema, .main, parent: nil, autoUpdate: autoUpdate, context: context, position: position,
      view: bee.at(min(position.length, bee.fixedVersion ?? position.length)))
  }

  init(
    _ bee: Hyperbee, _ schema: DatabaseSchema, _ role: Role, parent: HyperDB?, autoUpdate: Bool, context: Value,
    position: (length: UInt64, epoch: UInt64), view: Hyperbee
  ) {
    self.bee = bee
    self.schema = schema
    self.role = role
    self.parent = parent
    self.autoUpdate = autoUpdate
    self.context = context
    self.view = view
    (length, epoch) = position
  }

  /// The version of the bee that reads see.
  public var version: UInt64 { view.version }

  /// Whether the log has changed since the version that reads see.
  public var isOutdated: Bool { role != .snapshot && HyperDB.position(bee.log) != (length, epoch) }

  /// The bee at the version that reads see. Throws when the instance is closed or the log was truncated.
  @inline(__always)
  func readable() throws -> Hyperbee {
    guard !isClosed else { throw DatabaseError.closed }
    if role != .snapshot, bee.log.length != length || bee.epoch != epoch {
      if autoUpdate { follow() } else if bee.epoch != epoch { throw DatabaseError.truncated }
    }
    return view
  }
}
