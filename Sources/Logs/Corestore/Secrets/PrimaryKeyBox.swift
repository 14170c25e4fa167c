import ByteCoding
import Hypercore
import HypercoreCrypto

/// The primary key of a store, checked against the fingerprint in the store's data.
final class PrimaryKeyBox {
  static let property = "primary_key_check"
  private let key: Fixed32?
  private let path: String
  /// The key pairs of opened cores, by public key. Reading or deriving one takes longer than a commit.
  var keyPairs: [Fixed32: KeyPair] = [:]

  init(_ context: StoreContext, _ secrets: any SecretStore, given: Fixed32?, isReadOnly: Bool) throws {
    path = (secrets as? SecretDirectory)?.path ?? "memory"
    let stored = try context.read { try context.storage.property(Self.property) }
    // A reader may lack the permission to read the secrets, and does not need them.
    var key = isReadOnly ? try? secrets.primaryKey() : try secrets.primaryKey()
    // A key that no store has used yet may not be on disk, if the process that wrote it failed to sync.
    if !isReadOnly && (stored == nil || key == nil && given.map { Self.check($0) } == stored) {
      // Sync the database first: after a power failure, a key without its database would look like that of a lost
      // store.
      if key == nil { try context.makeDurable() }
      var generator = SystemRandomNumberGenerator()
      key = try secrets.establishPrimaryKey(key ?? given ?? .random(using: &generator))
    }
    self.key = key
    guard let key else { return }
    let check = Self.check(key)
    if let given, given != key { throw StoreError.otherPrimaryKey(path: path) }
    if let stored, stored != check { throw StoreError.otherPrimaryKey(path: path) }
    if stored == nil && !isReadOnly {
      try context.write { try context.storage.setProperty(Self.property, check) }
    }
  }

  func required() throws -> Fixed32 {
    guard let key else { throw StoreError.secretsMissing(path: path) }
    return key
  }

  /// Records a primary key as the one of the store. A write transaction must be open.
  static func record(_ key: Fixed32, in context: StoreContext) throws {
    try context.storage.setProperty(property, check(key))
  }

  static func check(_ key: Fixed32) -> [UInt8] {
    Blake2b.hash(Array("hypertools primary key".utf8), key: key.bytes).bytes
  }
}
