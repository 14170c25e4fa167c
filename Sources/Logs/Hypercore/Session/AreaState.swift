import ByteCoding
import HypercoreCrypto

/// One state of a core in memory, shared by all sessions on it: the stored record of its area, and its tree.
///
/// Changes go to the storage at once, except for the head. The head is signed and written when the transaction commits,
/// so many appends in one transaction cost one signature.
final class AreaState: NodeReader {
  unowned let context: StoreContext
  var id: AreaID { area.id }
  var area: Area
  var tree: MerkleTree
  private var generation: UInt64
  /// Whether the area no longer exists, because its transaction was rolled back or the draft was deleted.
  var isDead = false
  var isTouched = false
  /// Number of transactions in which this process changed the state.
  var changeCount: UInt64 = 0
  /// Number of times that this process has deleted tree nodes without truncating the log.
  var nodeDeletionCount: UInt64 = 0
  /// The ranges of blocks that the open transaction has cleared.
  var pendingClears: [Range<UInt64>] = []
  /// A range with all blocks that the open transaction has stored other than by appending them.
  var pendingFill: Range<UInt64>?
  /// The key pair that signs the head at the commit.
  var pendingSigner: (verifier: Verifier, keyPair: KeyPair)?
  var isHeadStale = false
  var pendingTruncation: (length: UInt64, fork: UInt64)?
  var hasPendingAppend = false
  var snapshots: [WeakBox<LogSnapshot>] = []
  var listeners: [WeakBox<Hypercore>] = []
  var recent = RecentEntries()
  var knownCut: Cut?
  /// Blocks from the cut on that were found stored, so that none is looked for twice.
  var keptRun: Range<UInt64> = 0..<0

  init(_ area: Area, context: StoreContext) throws {
    self.context = context
    self.area = area
    generation = context.generation
    tree = MerkleTree(fork: area.head.fork)
    tree = try loadTree()
  }

  var storage: any Storage { context.storage }
  var length: UInt64 { tree.length }
  var fork: UInt64 { tree.fork }

  // MARK: Loading

  /// Whether the stored head may have changed since it was read.
  var isStale: Bool { generation != context.generation }

  /// Reads the head again if it may have changed.
  func refresh() throws {
    guard isStale else { return }
    try context.willRemember()
    recent.removeAll()
    knownCut = nil
    guard !isDead, let stored = try storedArea() else {
      isDead = true
      throw SessionError.closed("read")
    }
    let old = area
    move(to: stored)
    let hasSameTree = stored.head.length == tree.length && stored.head.rootHash == tree.hash
    if hasSameTree {
      tree.fork = stored.head.fork
    } else {
      let before = tree
      do { tree = try loadTree() } catch {
        move(to: old)
        throw error
      }
      if before.length > 0 && stored.head.fork != old.head.fork { try truncateSnapshots(after: before) }
    }
    generation = context.generation
  }

  /// The record of this state in the storage. A default state follows its core to another area.
  private func storedArea() throws -> Area? {
    let stored = try storage.area(id)
    guard area.name == nil, stored?.core != area.core || stored?.name != nil else { return stored }
    return try storage.core(area.core).flatMap { try storage.area($0.area) }
  }

  /// Takes over a record, which may be that of another area.
  func move(to new: Area) {
    if new.id != id {
      if context.states[id] === self { context.states[id] = nil }
      context.states[new.id] = self
    }
    area = new
  }

  func loadTree() throws -> MerkleTree {
    let head = area.head
    let loaded = try MerkleTree(length: head.length, fork: head.fork, from: self)
    guard loaded.hash == head.rootHash else {
      throw SessionError.corrupt(
        "The log is damaged: its stored hash tree (for \(head.length) blocks) does not match its stored root hash")
    }
    return loaded
  }

  /// The state that stores the first blocks of this one.
  private func parent(_ dependency: Dependency) throws -> AreaState { try context.state(dependency.area) }

  // MARK: Reading

  func block(at index: UInt64) throws -> [UInt8]? {
    if let dependency = area.dependency, index < dependency.length {
      return try parent(dependency).block(at: index)
    }
    guard isChecked, let read = context.soundBlock else { return try storage.block(index, in: id) }
    if let block = recent.block(at: index) { return block }
    let block = try read(index, id)
    if let block, context.mayRemember { recent.insert(block, at: index) }
    return block
  }

  /// Whether each block is compared with its hash when it is read. Only then is it worth keeping some in memory.
  var isChecked: Bool { context.soundBlock != nil && context.checkedCores.contains(area.core) }

  func hasBlock(_ index: UInt64) throws -> Bool {
    if let dependency = area.dependency, index < dependency.length {
      return try parent(dependency).hasBlock(index)
    }
    return try storage.hasBlock(index, in: id)
  }

  func hasBlocks(_ range: Range<UInt64>) throws -> Bool {
    guard let first = range.first else { return true }
    if let dependency = area.dependency, first < dependency.length {
      let shared = first..<min(range.upperBound, dependency.length)
      guard try parent(dependency).hasBlocks(shared) else { return false }
      return try hasBlocks(shared.upperBound..<range.upperBound)
    }
    if area.name == nil && range.upperBound <= area.contiguousLength { return true }
    return try storage.hasBlocks(range, in: id)
  }

  func node(at index: UInt64) throws -> TreeNode? {
    if let dependency = area.dependency, FlatTree.entry(of: index) < dependency.length {
      return try parent(dependency).node(at: index)
    }
    if let node = recent.node(at: index) { return node }
    let node = try storage.node(index, in: id)
    if let node, context.mayRemember { recent.insert(node) }
    return node
  }

  func tree(at length: UInt64) throws -> MerkleTree {
    length == tree.length ? tree : try MerkleTree(length: length, fork: fork, from: self)
  }

  /// The signature of the head. Makes it if the open transaction has not done so yet.
  func signature() throws -> [UInt8]? {
    if let pending = pendingSigner {
      area.head.signature = try pending.verifier.signHead(tree, with: pending.keyPair)
      pendingSigner = nil
    }
    return area.head.signature
  }
}

struct WeakBox<Object: AnyObject> {
  weak var value: Object?
}
