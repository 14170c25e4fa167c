public import Autobase
public import ByteCoding
public import Corestore
import Hypercore
public import HypercoreCrypto
public import Registry

@_exported public import struct RegistryCalls.RegistryMethod
@_exported public import struct RegistryCalls.RegistryRights

/// # Registry node
///
/// One node of a registry, or of any other database, over a store: the base with its rule, and the records. ``RegistryService``
/// answers calls to it.
///
/// | what | where in the store |
/// |---|---|
/// | the base | namespace `registry`; the local writer's log is the one named `local` there |
/// | the database | the base's view ``RegistryView/name`` |
/// | the key pair of the RPC server | key pair `public-key` of the root, so that the address survives a restart |
/// | `node.lock` | locked by the process that is the node; holds its process id |
///
/// A new registry starts with a log entry without a value, and any other database with its definition. The first entry
/// of a base gives its view a new key, so this entry settles the key before any caller reads it.
///
/// A batch of calls is one transaction. The node appends the values of all writes as one atomic batch, orders them,
/// applies them to the view and commits. Then it answers the reads of the batch, and only after that does it send any
/// reply. So acknowledged writes are on disk, and a caller that reads after an acknowledgement sees its own write.
///
/// Source: docs/reference/formats/databases.md §8.5, §9.4.
public final class RegistryNode {
  public let store: Corestore
  public let base: Autobase
  /// The database: the signed part, and what this node has applied after it.
  public let view: RegistryView
  /// The registry's rules, which also count ignored operations.
  public let application: RegistryApplication
  /// The key pair by which callers know the node; nil when the store is read-only and its secrets are missing.
  public let serverKeyPair: KeyPair?
  /// Decides about every append to the node's own log.
  package let logGate: LogGate
  /// Whether the node has appended an operation for whose signature somebody probably waits. The driver then requests votes,
  /// and clears this flag.
  package var hasAwaitedAppend = false
  let historyGauge = HistoryGauge()

  /// Opens the node of a store. Creates a new, private registry when the store holds none.
  ///
  /// - Parameters:
  ///   - store: the root of the store.
  ///   - bootstrap: the key of the registry; nil for the one that the store remembers, or a new one.
  /// - Throws: ``StoreError``, ``AutobaseError``, ``RegistryNodeError``.
  public init(_ store: Corestore, bootstrap: Fixed32? = nil) throws {
    self.store = store
    application = RegistryApplication()
    logGate = LogGate(store)
    (base, view, serverKeyPair) = try Self.open(store, logGate, application, bootstrap, nil, .private, .rule)
    try noticeOlderDatabase()
    try loadIdentity()
  }

  /// - Parameters:
  ///   - founding: the definition of the database, if a new one is created; nil for a registry.
  ///   - privacy: the setting of the database, if a new one is created.
  ///   - programs: carries out the operations that the definition leaves to programs.
  package init(
    _ store: Corestore, bootstrap: Fixed32?, founding: Definition?, privacy: Privacy = .private,
    programs: (any OperationPrograms)?, applier: Applier = .rule,
    cacheByteCount: Int = DatabaseView.standardCacheByteCount
  ) throws {
    self.store = store
    application = RegistryApplication()
    (application.programs, application.cacheByteCount) = (programs, cacheByteCount)
    logGate = LogGate(store)
    (base, view, serverKeyPair) = try Self.open(store, logGate, application, bootstrap, founding, privacy, applier)
    try noticeOlderDatabase()
    try loadIdentity()
  }

  private static func open(
    _ store: Corestore, _ gate: LogGate, _ application: RegistryApplication, _ bootstrap: Fixed32?,
    _ founding: Definition?, _ privacy: Privacy, _ applier: Applier
  ) throws -> (Autobase, RegistryView, KeyPair?) {
    let logs = store.namespace(Self.namespace)
    if let bootstrap, let known = try Self.baseKey(in: store), known != bootstrap {
      throw RegistryNodeError.otherRegistry(expected: bootstrap, found: known)
    }
    if store.isReadOnly, try Self.baseKey(in: store) == nil { throw RegistryNodeError.notInitialized }
    let isLost = try Self.baseKey(in: store) == nil && store.hasEarlierPrimaryKey()
    let bootstrap = bootstrap ?? (isLost ? ClusterIdentity.of(store)?.registry : nil)
    let applying: any Application = if case .program(let program) = applier { program } else { application }
    func open() throws -> Autobase {
      let base = try Autobase(logs, applying, key: bootstrap)
      base.gate = gate
      base.usesHandovers = true
      guard !store.isReadOnly, base.info.members == 0, !base.isRecovering else { return base }
      guard base.isWritable else {
        try awaitFirstPrivacy(in: logs.get(key: base.key))
        return base
      }
      try logs.get(key: base.key).setUserData(privacyKey, privacy.encoded())
      if let founding, !founding.isRegistry {
        try founding.requireCallable(after: nil)
        try base.append(DatabaseOperation.setSchema(parent: Fixed32(), text: founding.text).encoded())
      } else {
        try base.appendAck()
        if let founding, !founding.isBuiltIn {
          try base.append(DatabaseOperation.extend(parent: Fixed32(), text: founding.text).encoded())
        }
      }
      return base
    }
    // One transaction, so that only one of several processes that open an empty store creates the registry,
    // and no crash leaves a database without its privacy setting.
    let base = try store.isReadOnly ? open() : store.write(open)
    let view = try application.database(base)
    view.records.onProgramFailure = FailureLog(log: base.local).add
    base.canApplyAll = { [weak records = view.records, programs = application.programs] in
      records?.programs(missingIn: programs?.list).isEmpty != false
    }
    if case .stage = applier { base.isPassive = true }
    if !store.isReadOnly, case .rule = applier {
      do { try base.advance() } catch AutobaseError.manifestUnknown, LogError.blockNotAvailable, is CannotApply,
        is SlowProgram
      {
        // Not fatal: the node must start to be able to fetch the missing data, and to say which program it lacks.
      }
    }
    do { return (base, view, try store.keyPair(named: serverName)) } catch StoreError.secretsMissing
      where store.isReadOnly
    {
      return (base, view, nil)
    }
  }

  /// The records of the database, whether or not it is a registry.
  package var records: DatabaseView { view.records }

  /// The newest definition that is signed. Writes that use a later one could lose their meaning in another order.
  package func definition() throws -> Definition {
    _ = try newestDefinition()
    return try records.definition(at: base.view(RegistryView.name).signedLength)
  }

  /// The definition at the end of the view. Another stage may have reordered the blocks there since this one last
  /// looked, and a search from the old root would then miss the definition.
  package func newestDefinition() throws -> Definition {
    try records.knowsDefinition ? records.definition() : base.reading(records.definition)
  }

  /// The namespace of the store that holds the base.
  public static let namespace = "registry"

  private static let serverName = "public-key"

  /// The key by which callers know the server of a store.
  ///
  /// - Throws: ``StoreError/secretsMissing(path:)``.
  public static func serverKey(in store: Corestore) throws -> Fixed32 {
    try store.keyPair(named: serverName).publicKey
  }

  /// The key of the log that a node with the secrets of a store writes.
  package static func localKey(in store: Corestore) throws -> Fixed32 {
    Manifest(publicKey: try store.namespace(namespace).keyPair(named: "local").publicKey).key
  }

  /// The key of the registry in a store; nil when the store holds none.
  public static func baseKey(in store: Corestore) throws -> Fixed32? {
    let logs = store.namespace(namespace)
    guard try logs.has(name: "local") else { return nil }
    return try logs.get(name: "local", isReadOnly: true).userData(UserDataKey.referrer).flatMap { Fixed32($0) }
  }

  /// The key of the log that the node writes; nil in a node that only reads.
  public var localKey: Fixed32? { base.local?.key }

  /// Why a writer cannot be removed. `apply` ignores such a removal, so the caller must learn of it before.
  public enum RemovalRefusal: Sendable {
    /// The key does not belong to a current writer.
    case notAWriter
    case lastIndexer
    /// So many of the remaining indexers are silent that nothing would become final.
    case tooFewLeft(silent: [Fixed32], needed: Int)
  }

  /// Why a writer cannot be removed; nil when it can be (docs/reference/formats/databases.md §9.4).
  ///
  /// - Parameters:
  ///   - leaving: writers whose removal is decided but not applied yet.
  ///   - isSilent: whether the node of a writer is known to be down.
  public func removalRefusal(
    of key: Fixed32, leaving: Set<Fixed32> = [], isSilent: (Fixed32) -> Bool = { _ in false }
  ) throws -> RemovalRefusal? {
    let indexers = base.info.indexers.map(\.key).filter { !leaving.contains($0) }
    // A writer that was removed before its first log entry still becomes an indexer when that entry is linked.
    let isWriter = try indexers.contains(key) || members().contains { $0.key == key && !$0.member.isRemoved }
    guard isWriter, !leaving.contains(key) else { return .notAWriter }
    if indexers == [key] { return .lastIndexer }
    let left = indexers.filter { $0 != key }
    let (silent, needed) = (left.filter(isSilent), left.count / 2 + 1)
    return left.count - silent.count < needed ? .tooFewLeft(silent: silent, needed: needed) : nil
  }

  /// All current and former writers, in the order of their keys.
  ///
  /// - Throws: ``RegistryNodeError/membersUnknown(block:length:)`` while the list has not arrived after a
  ///   fast-forward.
  public func members() throws -> [(key: Fixed32, member: Member)] {
    do { return try base.members() } catch LogError.blockNotAvailable(let index, let length) {
      throw RegistryNodeError.membersUnknown(block: index, length: length)
    }
  }

  /// The reply to `status`. The writers are nil while the list has not arrived; see ``members()``.
  public func status(peers: UInt64 = 0, software: String? = nil) throws -> Status {
    let database = try base.view(RegistryView.name)
    let indexers = Set(base.info.indexers.map(\.key))
    func writers() throws -> [WriterInfo]? {
      do {
        return try members().map { key, member in
          WriterInfo(
            key: key, length: member.length, isIndexer: indexers.contains(key), isRemoved: member.isRemoved)
        }
      } catch RegistryNodeError.membersUnknown {
        return nil
      }
    }
    return Status(
      baseKey: base.key, localKey: localKey ?? Fixed32(), viewKey: database.key, viewLength: database.length,
      signedLength: database.signedLength, writable: base.isWritable, isIndexer: base.isIndexer,
      writers: try writers(), peers: peers, software: software)
  }
}
