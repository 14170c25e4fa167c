import ByteCoding
public import Hypercore
import HypercoreCrypto

extension SQLiteStorage {
  fileprivate static let earlierKeyProperty = "earlier_key"

  /// Records in a new database whether a primary key exists already. A new store gets its key only after its database,
  /// so an existing key means that an earlier database was lost. Peers may have logs written with it.
  static func noteEarlierKey(_ database: Database) throws(StoreError) {
    let directory = String(database.path.dropLast(fileName.count + 1))
    guard let key = try? SecretDirectory(storeDirectory: directory).primaryKey() else { return }
    let check = Hex.encode(PrimaryKeyBox.check(key))
    try database.execute("INSERT INTO meta(key, value) VALUES('\(earlierKeyProperty)', x'\(check)')")
  }
}

extension Corestore {
  /// Whether the primary key is older than the database, because an earlier database was lost. This store does not know
  /// the logs written before, but peers may have them.
  ///
  /// - Throws: an error of the storage.
  public func hasEarlierPrimaryKey() throws -> Bool {
    try context.read {
      guard let earlier = try context.storage.property(SQLiteStorage.earlierKeyProperty) else { return false }
      return try earlier == context.storage.property(PrimaryKeyBox.property)
    }
  }

  /// Opens or creates the log with a name in this namespace, in spite of ``hasEarlierPrimaryKey()``. Call it only when
  /// no peer has a block of the log that this store lacks. A log that was fetched from peers by its key continues where
  /// it ended.
  ///
  /// - Throws: the errors of ``get(name:create:key:isReadOnly:)``.
  public func get(unwritten name: String) throws -> Hypercore {
    guard !name.isEmpty else { throw StoreError.noSelector }
    let alias = Alias(namespace: namespace, name: Array(name.utf8))
    let pair = try keyPair(of: alias)
    return try context.write {
      if try !has(name: name) { _ = try storeOwn(pair, as: alias) }
      return try get(name: name)
    }
  }

  /// Gives a name to the log of a key pair, which may be stored already as that of another writer.
  func storeOwn(_ pair: KeyPair, as alias: Alias) throws -> CoreRecord {
    var record = try store(manifest: manifest(of: pair), keyPair: pair, alias: alias)
    guard record.publicKey == nil else { return record }
    let session = try open(record, keyPair: pair)
    record.publicKey = pair.publicKey
    record.manifest = record.manifest ?? manifest(of: pair).encoded()
    try session.updateRecord(record)
    return record
  }

  /// Refuses to create a log that may have been written before.
  func refuseLostLog(_ alias: Alias, _ pair: KeyPair) throws {
    guard try hasEarlierPrimaryKey() else { return }
    throw UnsafeWriteError.lostLog(
      path: (context.storage as? SQLiteStorage)?.directory ?? "memory",
      name: String(decoding: alias.name, as: UTF8.self),
      key: manifest(of: pair).key)
  }
}
