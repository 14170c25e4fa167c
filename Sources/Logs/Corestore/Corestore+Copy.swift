package import ByteCoding
public import Hypercore
import HypercoreCrypto

extension Corestore {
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
