public import ByteCoding
package import Hyperbee
public import Hypercore
import HypercoreCrypto

/// One view of a base as `apply` and readers see it: the signed blocks and the unsigned tip of its current core,
/// followed by the blocks applied since the last flush.
///
/// When the indexers change, the view moves to a core with another key, but the object stays the same, so that
/// caches built on it stay valid. Outside `apply`, the view is read-only.
public final class View: AppendableLog {
  /// The name that the view was opened with.
  public let name: String
  private(set) var storage: any ViewStorage
  /// Position in the system's list of views; nil while the view is empty.
  var mappedIndex: Int?
  /// The key in the system's list of views: that of the current core or, once a node that changes the indexers is
  /// applied, that of the next core.
  var systemKey: Fixed32
  /// Whether the engine, also on behalf of `apply`, may write.
  var isOpenForWriting = false
  /// Number that changes with every truncation.
  public private(set) var fork: UInt64 = 0
  /// The lengths to which the last forks have truncated the view, the newest last.
  private var truncations: [UInt64] = []

  /// Lengths of the stored core when this object last read or wrote it.
  private(set) var storedLength: UInt64
  private var storedSignedLength: UInt64
  /// The core before this one and the signed length there, during a ``Handover``.
  private(set) var former: Checkout?
  /// Blocks that could not be read because they are not stored.
  private var unread: Set<UInt64> = []
  /// Those of them that the engine needs to make progress.
  private(set) var needed: Set<UInt64> = []
  /// Whether the engine is running, so that unreadable blocks count as needed.
  var isWorking = false
  private var kept: UInt64
  private var blocks: [[UInt8]] = []
  private var batch: MerkleBatch
  private var signed: (tree: MerkleTree, signature: [UInt8])?
  private let keys: BlockKeys?
  private var cipher: (any BlockEncryption)?

  /// - Parameter keys: the keys of encrypted blocks; nil for the view that holds these keys.
  init(name: String, storage: any ViewStorage, keys: BlockKeys? = nil) throws {
    self.name = name
    self.storage = storage
    self.keys = keys
    cipher = keys?.view(name, storage.manifest)
    systemKey = storage.key
    kept = storage.length
    storedLength = kept
    storedSignedLength = storage.signedLength
    batch = MerkleBatch(try storage.tree())
    former = try storage.former()
  }

  /// The current core's key. It changes with the set of indexers.
  public var key: Fixed32 { storage.key }
  /// The current core's manifest.
  public var manifest: Manifest { storage.manifest }
  var hasConflict: Bool { storage.hasConflict }
  /// Number of blocks, including the unsigned tip.
  public var length: UInt64 { kept + UInt64(blocks.count) }
  /// Number of blocks that a quorum of indexers signed or that the prologue fixes. At the node of a database, a new
  /// prologue counts when a majority has the same.
  public var signedLength: UInt64 {
    guard let former, fixedLength <= manifest.start else { return fixedLength }
    return min(former.length, fixedLength)
  }
  /// Number of blocks that cannot change in this core.
  var fixedLength: UInt64 { signed?.tree.length ?? storedSignedLength }

  /// The hash of the Merkle tree over all blocks, including the unsigned tip. Two views with the same hash and
  /// length have the same content.
  public var treeHash: Fixed32 { batch.tree.hash }

  /// The hash of the Merkle tree over the first `length` blocks, which must exist.
  public func treeHash(at length: UInt64) throws -> Fixed32 { try tree(at: length).hash }

  public func block(at index: UInt64) throws -> [UInt8] {
    let stored = try storedBlock(at: index)
    return try cipher?.decrypt(stored, at: index) ?? stored
  }

  private func storedBlock(at index: UInt64) throws -> [UInt8] {
    if index < kept {
      do { return try storage.block(at: index) } catch LogError.blockNotAvailable(let index, let length) {
        if isWorking || unread.count < Self.maximumUnread { unread.insert(index) }
        if isWorking { needed.insert(index) }
        throw LogError.blockNotAvailable(index: index, length: length)
      }
    }
    guard index < length else { throw LogError.blockNotAvailable(index: index, length: length) }
    return blocks[Int(index - kept)]
  }

  @discardableResult
  public func append(_ new: [[UInt8]]) throws -> UInt64 {
    guard isOpenForWriting else { throw AutobaseError.viewNotWritable(name) }
    for block in new {
      let stored = try cipher?.encrypt(block, at: length, fork: 0) ?? block
      blocks.append(stored)
      batch.append(stored)
    }
    return length
  }

  /// Drops the blocks from `length` on. The engine does this when the order of nodes changes; `apply` need not.
  ///
  /// - Throws: ``AutobaseError/viewNotWritable(_:)``, ``AutobaseError/truncationOfSignedBlocks(_:to:signed:)``.
  public func truncate(to length: UInt64) throws {
    guard isOpenForWriting else { throw AutobaseError.viewNotWritable(name) }
    guard length >= min(fixedLength, self.length) else {
      throw AutobaseError.truncationOfSignedBlocks(name, to: length, signed: fixedLength)
    }
    try rewind(to: length)
  }

  /// Drops the blocks from `length` on, including signed ones. Use it only before the view moves to another core.
  func rewind(to length: UInt64) throws {
    guard length < self.length else { return }
    let reader = try nodeReader()
    if length >= kept {
      blocks.removeSubrange(Int(length - kept)...)
    } else {
      blocks.removeAll()
      kept = length
    }
    try batch.truncate(to: length, fork: 0, from: reader)
    beginFork(at: length)
  }

  private func beginFork(at length: UInt64) {
    fork += 1
    truncations = truncations.suffix(7) + [length]
  }

  /// Runs `body` in one read transaction of the store.
  public func reading<R>(_ body: () throws -> R) throws -> R { try storage.reading(body) }

  public func snapshot() throws -> any ReadableLog {
    ViewSnapshot(try storage.snapshot(), kept: kept, blocks: blocks, fork: fork, cipher: cipher)
  }
}

extension View: RewindingLog {
  package func unchangedLength(since epoch: UInt64) -> UInt64 {
    guard epoch <= fork, fork - epoch <= truncations.count else { return 0 }
    return truncations.suffix(Int(fork - epoch)).min() ?? length
  }
}

// MARK: Missing blocks

extension View {
  private static let maximumUnread = 1024

  /// Whether a block that the engine needs is still missing.
  var isWaiting: Bool { needed.contains { !has($0) } }

  /// Whether a block can be read. Unlike an attempt, the question does not make anybody fetch it.
  func has(_ index: UInt64) -> Bool { index < kept ? (try? storage.block(at: index)) != nil : index < length }

  /// How much of its past the store has given up.
  package var cut: Cut { (try? (storage as? StoredView)?.core.cut()) ?? .none }

  package var past: HistoryIterator.Past {
    (storage as? StoredView).map { .init(of: $0.core, cut: cut) } ?? .init(cut, has: has)
  }

  /// Forgets the needed blocks, because the engine tries again or continues without them.
  func clearNeeded() { needed.removeAll() }

  /// The blocks to download, starting with those that a reader asked for.
  func missingBlocks(all: Bool) -> [Range<UInt64>] {
    // What was given up is fetched again only for the engine.
    let start = unread.isEmpty ? 0 : cut.start
    unread = unread.filter { $0 < length && ($0 >= start || needed.contains($0)) && !has($0) }
    let ranges = unread.sorted().map { $0..<$0 + 1 }
    guard all, let rest = storage.missingRange else { return ranges }
    return ranges + [rest]
  }
}

// MARK: Trees

extension View {
  func tree(at length: UInt64) throws -> MerkleTree {
    if length == self.length { return batch.tree }
    return try MerkleTree(length: length, fork: 0, from: nodeReader())
  }

  /// Reads the nodes of blocks that are not flushed yet, and all others from the store.
  func nodeReader() throws -> some NodeReader {
    LayeredNodes(upper: NodeTable(batch.tree.roots + batch.nodes), lower: storage)
  }
}

private struct LayeredNodes: NodeReader {
  let upper: NodeTable
  let lower: any ViewStorage

  func node(at index: UInt64) throws -> TreeNode? { try upper.node(at: index) ?? lower.node(at: index) }
}

// MARK: Flushing

extension View {
  var isChanged: Bool { !blocks.isEmpty || kept != storedLength || signed != nil }

  /// Sets a combined signature, which the next flush stores.
  func commit(_ tree: MerkleTree, signature: [UInt8]) { signed = (tree, signature) }

  /// Stores all changes. Call it inside a transaction.
  func flush() throws {
    guard isChanged else { return }
    try storage.write(
      ViewChange(keptLength: kept, blocks: blocks, batch: batch, signed: signed))
    kept += UInt64(blocks.count)
    storedLength = kept
    storedSignedLength = storage.signedLength
    blocks.removeAll(keepingCapacity: true)
    batch = MerkleBatch(batch.tree)
    signed = nil
  }

  /// Whether another process has changed the stored core.
  var isStale: Bool {
    storage.length != storedLength || storage.signedLength != storedSignedLength
      || former != nil && (try? storage.former()) != former
  }

  func setFormer(_ new: Checkout?) throws {
    guard try storage.former() != new || former != new else { return }
    try storage.setUserData(UserDataKey.former, new?.encoded())
    former = new
  }

  /// Reloads the view from `storage`, and drops unflushed changes.
  ///
  /// - Parameter length: number of applied blocks, at most as many as are stored.
  func reload(_ storage: any ViewStorage, length: UInt64) throws {
    storage.show(length)
    self.storage = storage
    systemKey = storage.key
    cipher = keys?.view(name, storage.manifest)
    mappedIndex = nil
    blocks.removeAll()
    signed = nil
    batch = MerkleBatch(try storage.tree())
    kept = storage.length
    storedLength = kept
    storedSignedLength = storage.signedLength
    former = try storage.former()
    beginFork(at: 0)
  }

  /// Continues with another core that holds the same blocks.
  func move(to storage: any ViewStorage) {
    precondition(!isChanged && storage.length == length, "a view moves between flushes, to a core of its length")
    self.storage = storage
    systemKey = storage.key
    cipher = keys?.view(name, storage.manifest)
    storedSignedLength = storage.signedLength
  }

  /// Picks up new encryption keys.
  func updateKeys() { cipher = keys?.view(name, storage.manifest) }
}

/// A view at one moment, unaffected by later changes.
private final class ViewSnapshot: ReadableLog {
  private let stored: any ReadableLog
  private let kept: UInt64
  private let blocks: [[UInt8]]
  private let cipher: (any BlockEncryption)?
  let fork: UInt64

  init(
    _ stored: any ReadableLog, kept: UInt64, blocks: [[UInt8]], fork: UInt64, cipher: (any BlockEncryption)?
  ) {
    self.stored = stored
    self.kept = kept
    self.blocks = blocks
    self.fork = fork
    self.cipher = cipher
  }

  var length: UInt64 { kept + UInt64(blocks.count) }

  func block(at index: UInt64) throws -> [UInt8] {
    guard index < length else { throw LogError.blockNotAvailable(index: index, length: length) }
    let block = index < kept ? try stored.block(at: index) : blocks[Int(index - kept)]
    return try cipher?.decrypt(block, at: index) ?? block
  }

  func reading<R>(_ body: () throws -> R) throws -> R { try stored.reading(body) }
  func snapshot() throws -> any ReadableLog { self }
}
