public import ByteCoding
public import Hypercore
public import HypercoreCrypto

/// A store for one base in memory, for tests, simulations and replays. Its transactions do not roll back: discard
/// it after a failure.
public final class MemoryBaseStorage: BaseStorage {
  private var writers: [Fixed32: MemoryWriterLog] = [:]
  private var views: [Fixed32: MemoryViewStorage] = [:]
  private let localKeyPair: KeyPair

  /// Creates an empty store whose default local writer has the given key pair.
  public init(local: KeyPair) { localKeyPair = local }

  /// Whether bases must not write to this store. The store itself does not enforce it.
  public var isReadOnly = false
  /// Does nothing, since transactions never roll back.
  public func afterRollback(_ action: @escaping () -> Void) {}
  public func write<R>(_ body: () throws -> R) throws -> R { try body() }
  public func write<R>(isRelaxed: Bool, _ body: () throws -> R) throws -> R { try body() }
  public func read<R>(_ body: () throws -> R) throws -> R { try body() }

  public func defaultLocal() throws -> (any LocalLog)? { localLog(localKeyPair) }
  public func local(key: Fixed32) throws -> any LocalLog { writerLog(key) }
  public func keyPair(named name: String) throws -> KeyPair {
    KeyPair(seed: Blake2b.hash([localKeyPair.secretKey, Array(name.utf8)]))
  }

  public func local(_ keyPair: KeyPair) throws -> any LocalLog { localLog(keyPair) }
  public func isStored(_ key: Fixed32) throws -> Bool { writers[key] != nil || views[key] != nil }
  public func writer(_ key: Fixed32) throws -> any WriterLog { writerLog(key) }

  /// The log of a writer. A simulation of replication adds blocks to it.
  public func writerLog(_ key: Fixed32) -> MemoryWriterLog {
    if let log = writers[key] { return log }
    let log = MemoryWriterLog(key: key, manifest: nil)
    writers[key] = log
    return log
  }

  /// The log that belongs to a key pair.
  public func localLog(_ keyPair: KeyPair) -> MemoryWriterLog {
    let manifest = Manifest(publicKey: keyPair.publicKey)
    let log = writerLog(manifest.key)
    log.manifest = manifest
    log.keyPair = keyPair
    return log
  }

  public func view(_ manifest: Manifest) throws -> any ViewStorage {
    let key = manifest.key
    if let view = views[key] { return view }
    let view = MemoryViewStorage(key: key, manifest: manifest)
    views[key] = view
    return view
  }

  public func view(key: Fixed32) throws -> (any ViewStorage)? { views[key] }

  public func move(_ old: any ViewStorage, to manifest: Manifest) throws -> any ViewStorage {
    let view = MemoryViewStorage(key: manifest.key, manifest: manifest)
    try view.copy(old, signedLength: manifest.prologue?.length ?? 0)
    views[view.key] = view
    return view
  }

  public func storeStatic(_ manifest: Manifest, blocks: [[UInt8]]) throws {
    let log = writerLog(manifest.key)
    log.manifest = manifest
    if log.length == 0 { log.append(replicated: blocks) }
  }
}

/// A writer's log in memory.
public final class MemoryWriterLog: LocalLog {
  public let key: Fixed32
  /// The manifest, once it is known.
  public var manifest: Manifest?
  /// All blocks. They are not signed, because only this process reads them.
  public private(set) var blocks: [[UInt8]] = []
  /// The key pair, if this is the local writer's log.
  public internal(set) var keyPair: KeyPair?
  private var data: [ExactText: [UInt8]] = [:]
  /// The number of blocks before ``blocks``, which are not stored.
  var offset: UInt64 = 0
  private var localRecords: [[UInt8]: [UInt8]] = [:]

  init(key: Fixed32, manifest: Manifest?) {
    self.key = key
    self.manifest = manifest
  }

  public var length: UInt64 { offset + UInt64(blocks.count) }
  public var contiguousLength: UInt64 { offset == 0 ? length : 0 }
  public var fork: UInt64 { 0 }

  public func block(at index: UInt64) throws -> [UInt8] {
    guard index >= offset, index < length else { throw LogError.blockNotAvailable(index: index, length: length) }
    return blocks[Int(index - offset)]
  }

  public func snapshot() throws -> any ReadableLog { MemoryLog(blocks) }
  public func append(_ new: [[UInt8]]) throws { blocks += new }

  /// Appends blocks as if they came from a peer.
  public func append(replicated new: [[UInt8]]) { blocks += new }

  public func userData(_ key: String) throws -> [UInt8]? { data[key] }
  public func setUserData(_ key: String, _ value: [UInt8]?) throws { data[key] = value }

  public func records() throws -> [(key: [UInt8], value: [UInt8])] {
    localRecords.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { (key: $0.key, value: $0.value) }
  }

  public func setRecord(_ key: [UInt8], _ value: [UInt8]?) throws { localRecords[key] = value }
}

/// A view core in memory.
public final class MemoryViewStorage: ViewStorage {
  public let key: Fixed32
  public let manifest: Manifest
  /// All blocks in stored form, which may be encrypted.
  public private(set) var blocks: [[UInt8]] = []
  public private(set) var signedLength: UInt64
  private var signedSignature: [UInt8]?
  private var nodes = NodeTable()
  private var data: [ExactText: [UInt8]] = [:]
  private var current = MerkleTree()

  init(key: Fixed32, manifest: Manifest) {
    self.key = key
    self.manifest = manifest
    signedLength = 0
  }

  public var length: UInt64 { UInt64(blocks.count) }
  public var isStale: Bool { false }
  public var missingRange: Range<UInt64>? { nil }
  public var signedLog: any ReadableLog { MemoryLog(Array(blocks[..<Int(signedLength)])) }
  public func show(_ length: UInt64) {}

  public func reset(to length: UInt64) throws {
    guard length <= signedLength else {
      throw AutobaseError.corrupt(
        "the view log \(key) has only \(signedLength) signed blocks, but should have \(length)")
    }
    blocks.removeSubrange(Int(length)...)
    nodes.truncate(to: length)
    current = try MerkleTree(length: length, fork: 0, from: nodes)
  }

  public func block(at index: UInt64) throws -> [UInt8] {
    guard index < length else { throw LogError.blockNotAvailable(index: index, length: length) }
    return blocks[Int(index)]
  }

  public func node(at index: UInt64) throws -> TreeNode? { nodes.node(at: index) }
  public func tree() throws -> MerkleTree { current }
  public func reading<R>(_ body: () throws -> R) throws -> R { try body() }
  public func signature() throws -> [UInt8]? { signedSignature }
  public func snapshot() throws -> any ReadableLog { MemoryLog(blocks) }
  public func userData(_ key: String) throws -> [UInt8]? { data[key] }
  public func setUserData(_ key: String, _ value: [UInt8]?) throws { data[key] = value }

  public func fillPrologue(from other: any ViewStorage) throws {}

  public func write(_ change: ViewChange) throws {
    if change.keptLength < length {
      blocks.removeSubrange(Int(change.keptLength)...)
      nodes.truncate(to: change.keptLength)
    }
    blocks += change.blocks
    nodes.insert(change.batch.nodes)
    current = change.batch.tree
    guard let signed = change.signed else { return }
    signedLength = signed.tree.length
    signedSignature = signed.signature
  }

  func copy(_ old: any ViewStorage, signedLength: UInt64) throws {
    var batch = MerkleBatch(MerkleTree())
    for index in 0..<old.length { blocks.append(try old.block(at: index)) }
    batch.append(contentsOf: blocks)
    nodes.insert(batch.nodes)
    current = batch.tree
    self.signedLength = signedLength
  }
}
