package import ByteCoding
import Glibc
public import Hypercore
import HypercoreCrypto

extension Corestore {
  /// Writes the current state of the store into a new database file, while others may write to the store. The file has
  /// no free pages and contains no secrets. It is not synced to disk.
  ///
  /// The file also gets the blocks from the store's folder `files`, so it needs nothing beside it. Blocks in files
  /// outside of the store are left out.
  ///
  /// - Throws: ``StoreError``, also for a store in memory, and when a file of the store is missing or damaged.
  public func writeSnapshot(to path: String) throws {
    let snapshot = try Snapshot(of: self, to: path)
    for file in snapshot.files {
      try snapshot.absorb(file, isSalvage: true)
      guard let damage = snapshot.damage.first?.damage.first else { continue }
      unlink(path)
      throw StoreError.corrupt(path: file.path, detail: damage.text)
    }
    try snapshot.finish()
  }

  /// Gives a store whose secrets are missing a new primary key. Logs written with the old key stay readable but cannot
  /// be written, and the old secrets no longer fit the store.
  ///
  /// - Throws: ``StoreError/otherPrimaryKey(path:)`` when the secrets exist.
  public static func renewPrimaryKey(directory: String) throws {
    var generator = SystemRandomNumberGenerator()
    try renewPrimaryKey(directory: directory, to: .random(using: &generator))
  }

  package static func renewPrimaryKey(directory: String, to new: Fixed32) throws {
    let secrets = SecretDirectory(storeDirectory: directory)
    guard try secrets.primaryKey() == nil else { throw StoreError.otherPrimaryKey(path: secrets.path) }
    let context = StoreContext(try SQLiteStorage(directory: directory, options: StoreOptions(create: false)))
    let key = try secrets.establishPrimaryKey(new)
    try context.write { try PrimaryKeyBox.record(key, in: context) }
  }

  /// Makes a name of this namespace refer to the log of its current key pair, for example after a change of the primary
  /// key. The log to which it referred before stays stored.
  public func renew(name: String) throws -> Hypercore {
    let alias = Alias(namespace: namespace, name: Array(name.utf8))
    let pair = try keyPair(of: alias)
    return try context.write { try open(storeOwn(pair, as: alias)) }
  }
}
