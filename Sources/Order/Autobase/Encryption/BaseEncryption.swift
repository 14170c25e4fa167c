public import ByteCoding
public import Hypercore

/// The encryption of an encrypted base's logs, for programs that read them without an ``Autobase``.
public struct BaseEncryption {
  /// The 32-byte key that the members of the base share.
  public let encryptionKey: Fixed32
  private let keys: BlockKeys

  /// Creates the encryption of a base whose indexers were never replaced by force.
  public init(encryptionKey: Fixed32, baseKey: Fixed32) {
    self.init(encryptionKey, BlockKeys(baseKey: baseKey, encryptionKey: encryptionKey))
  }

  init(_ encryptionKey: Fixed32, _ keys: BlockKeys) {
    self.encryptionKey = encryptionKey
    self.keys = keys
  }

  /// The encryption of a writer's log.
  ///
  /// - Parameter manifest: the log's manifest; without one, version 1 is assumed.
  public func oplog(_ key: Fixed32, _ manifest: Manifest?) -> (any BlockEncryption)? { keys.writer(key, manifest) }

  /// The encryption of the log of the system view.
  public func system(_ manifest: Manifest) -> (any BlockEncryption)? { keys.view(SystemView.name, manifest) }

  /// The encryption of a view's log.
  public func view(_ name: String, _ manifest: Manifest) -> (any BlockEncryption)? { keys.view(name, manifest) }
}

extension Hypercore {
  /// For the log of a founder: the encryption key that a node of its base has left in this store.
  package func baseEncryptionKey() throws -> Fixed32? { try userData(UserDataKey.encryption).flatMap { Fixed32($0) } }
}

extension Autobase {
  /// The encryption of the base's logs; nil if the base is not encrypted.
  public var blockEncryption: BaseEncryption? { encryptionKey.map { BaseEncryption($0, keys) } }
}
