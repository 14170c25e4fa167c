import ByteCoding
public import Hypercore
import HypercoreCrypto

extension Corestore {
  /// Writes the current state of the store into a new database file, while others may write to the store. The file has
  /// no free pages and contains no secrets. It is not synced to disk.
  ///
  /// - Throws: ``StoreError``, also for a store in memory.
  public func writeSnapshot(to path: String) throws {
    guard let storage = context.storage as? SQLiteStorage else {
      throw StoreError.system(path: "memory", operation: "copy", detail: "a store in memory has no file")
    }
    let quoted = Database.fileName(path).split(separator: "'", omittingEmptySubsequences: false).joined(separator: "''")
    try storage.joinWriters()
    // VACUUM INTO writes only to the new file, but query_only forbids that too.
    if isReadOnly { try storage.database.execute("PRAGMA query_only = 0") }
    defer { if isReadOnly { try? storage.database.execute("PRAGMA query_only = 1") } }
    SQLiteStorage.makePrivateFile(path)
    try storage.database.execute("VACUUM INTO '\(quoted)'")
    try storage.checkStillness()
    try SQLiteStorage.forgetPlace(in: path, fileSystem: storage.database.fileSystem)
  }

  /// Gives a store whose secrets are missing a new primary key. Logs written with the old key stay readable but cannot
  /// be written, and the old secrets no longer fit the store.
  ///
  /// - Throws: ``StoreError/otherPrimaryKey(path:)`` when the secrets exist.
  public static func renewPrimaryKey(directory: String) throws {
    let secrets = SecretDirectory(storeDirectory: directory)
    guard try secrets.primaryKey() == nil else { throw StoreError.otherPrimaryKey(path: secrets.path) }
    let context = StoreContext(try SQLiteStorage(directory: directory, options: StoreOptions(create: false)))
    var generator = SystemRandomNumberGenerator()
    let key = try secrets.establishPrimaryKey(.random(using: &generator))
    try context.write { try PrimaryKeyBox.record(key, in: context) }
  }

  /// Makes a name of this namespace refer to the log of its current key pair, for example after a change of the primary
  /// key. The log to which it referred before stays stored.
  public func renew(name: String) throws -> Hypercore {
    let alias = Alias(namespace: namespace, name: Array(name.utf8))
    let pair = try keyPair(of: alias)
    return try context.write { try open(store(manifest: manifest(of: pair), keyPair: pair, alias: alias)) }
  }
}
