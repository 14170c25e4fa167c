public import ByteCoding
public import Corestore
public import HypercoreCrypto

/// Determines which base a store belongs to, and which log is the local writer's (docs/reference/formats/autobase.md §1.1).
struct BaseIdentity {
  let key: Fixed32
  let local: (any LocalLog)?
  let encryptionKey: Fixed32?

  /// Finds the identity, and records it in the user data of the logs.
  ///
  /// Without a key, opens the base that the local log remembers, or founds a new one with the local log as
  /// bootstrap writer.
  init(
    storage: any BaseStorage, key: Fixed32?, keyPair: KeyPair?, encryption: EncryptionChoice, isReadOnly: Bool
  ) throws {
    var local: (any LocalLog)? = try keyPair.map { try storage.local($0) }
    let found: Fixed32
    if let key {
      found = key
      let bootstrap = try storage.writer(key)
      if local == nil && !isReadOnly { local = try Self.local(of: bootstrap, storage) }
    } else {
      guard let own = try local ?? storage.defaultLocal() else {
        throw AutobaseError.corrupt("no base is stored here, and there is no secret key to create one")
      }
      found = try own.userData(UserDataKey.referrer).flatMap { Fixed32($0) } ?? own.key
      local = own
    }
    self.key = found
    self.local = local
    if let known = try local?.userData(UserDataKey.encryption).flatMap({ Fixed32($0) }) {
      encryptionKey = known
    } else {
      switch encryption {
      case .remembered: encryptionKey = nil
      case .key(let key): encryptionKey = key
      case .ownKey: encryptionKey = Fixed32(try storage.keyPair(named: UserDataKey.encryption).secretKey[..<32])
      }
    }
    if !storage.isReadOnly { try remember(storage, isGiven: key != nil || keyPair != nil) }
  }

  private static func local(of bootstrap: any WriterLog, _ storage: any BaseStorage) throws -> any LocalLog {
    if let remembered = try bootstrap.userData(UserDataKey.local).flatMap({ Fixed32($0) }) {
      return try storage.local(key: remembered)
    }
    let log = try storage.local(key: bootstrap.key)
    // Without any secret key, the bootstrap log only keeps the state stored next to it.
    return try log.keyPair == nil ? storage.defaultLocal() ?? log : log
  }

  private func remember(_ storage: any BaseStorage, isGiven: Bool) throws {
    guard let local else { return }
    let bootstrap = try storage.writer(key)
    if local.keyPair != nil { try bootstrap.remember(UserDataKey.local, local.key.bytes) }
    if isGiven {
      try bootstrap.remember(UserDataKey.referrer, key.bytes)
      try local.remember(UserDataKey.referrer, key.bytes)
    }
    guard let encryptionKey else { return }
    try local.remember(UserDataKey.encryption, encryptionKey.bytes)
    try bootstrap.remember(UserDataKey.encryption, encryptionKey.bytes)
  }
}

/// The encryption key to use if the store does not remember one.
enum EncryptionChoice {
  case remembered
  case key(Fixed32)
  /// A key derived from the store's secret.
  case ownKey
}

extension Autobase {
  /// Opens a base, or founds a new one.
  ///
  /// - Parameters:
  ///   - storage: the store; it holds one base.
  ///   - application: turns nodes into views.
  ///   - key: the base's key; nil to open the base that the store remembers, or to found a new one.
  ///   - keyPair: the local writer's key pair, if it is not the store's default.
  ///   - encryptionKey: 32 bytes, needed only once; the store remembers them.
  ///   - isEncrypted: whether to derive an encryption key from the store's secret if none is given or remembered.
  ///   - isReadOnly: whether to open the base without a local writer.
  ///   - options: settings.
  public convenience init(
    _ storage: any BaseStorage, _ application: any Application, key: Fixed32? = nil, keyPair: KeyPair? = nil,
    encryptionKey: Fixed32? = nil, isEncrypted: Bool = false, isReadOnly: Bool = false, options: Options = Options()
  ) throws {
    let encryption = encryptionKey.map { EncryptionChoice.key($0) } ?? (isEncrypted ? .ownKey : .remembered)
    func found() throws -> BaseIdentity {
      try BaseIdentity(storage: storage, key: key, keyPair: keyPair, encryption: encryption, isReadOnly: isReadOnly)
    }
    let identity = try storage.isReadOnly ? storage.read(found) : storage.write(found)
    try self.init(identity, storage: storage, application: application, options: options)
    try storage.isReadOnly ? storage.read { try load() } : storage.write { try load(dropsTip: options.dropsTip) }
  }

  /// Opens the base in a ``Corestore``, or founds a new one: see the initializer for any ``BaseStorage``.
  public convenience init(
    _ store: Corestore, _ application: any Application, key: Fixed32? = nil, keyPair: KeyPair? = nil,
    encryptionKey: Fixed32? = nil, isEncrypted: Bool = false, options: Options = Options()
  ) throws {
    try self.init(
      CorestoreStorage(store), application, key: key, keyPair: keyPair, encryptionKey: encryptionKey,
      isEncrypted: isEncrypted, options: options)
  }
}
