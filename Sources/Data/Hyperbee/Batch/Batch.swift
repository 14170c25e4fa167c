import Hypercore

/// Puts and deletes that are appended together.
///
/// Each operation becomes one block. The block's index lists the nodes that the operation changed, numbered in
/// pre-order from the root. Children that are not loaded or not changed are left out:
///
/// ```
/// walk(node): offset = index.count; append an empty entry; mark the node as unchanged
///             for each changed child: child.sequence = this block; child.offset = walk(child)
/// ```
///
/// ``flush()`` encodes the blocks from the nodes **as they are at that time**, since later operations of the batch
/// change and rewrite the same nodes. Every block except the last drops the nodes that later operations superseded; its
/// root is always one of them. From the front of the index, an entry whose reference still names this block gets its
/// current position as its offset. Any other entry is removed, and the last entry of the list takes its place and is
/// checked next. A node that became the root when its parent disappeared keeps its place in the index of an earlier
/// block, with its final content: no reader reaches it, but it is part of the bytes.
///
/// Two more habits of the reference implementation affect the bytes. The header is an append of its own, which the
/// first put or delete in an empty log makes even if it does nothing else. And a refused put marks the inner nodes of
/// its path as changed, so that a later operation of the batch rewrites them when it reaches them.
///
/// An operation that throws closes the batch. Start again with a new batch, for example after fetching a missing block.
///
/// Source: docs/reference/formats/databases.md §3.3, §3.4.
public final class Batch {
  /// An operation whose block ``flush()`` will encode.
  struct Pending {
    let key: [UInt8]
    let value: [UInt8]?
    /// By how much the operation has changed the number of keys.
    let growth: Int8
    /// The nodes to write, as ``Numbering`` has listed them.
    let index: Range<Int>
    let root: DraftNode
  }

  /// A node on the way down, and the index of the child that was taken.
  struct Step {
    let node: DraftNode
    var index: Int
  }

  let bee: Hyperbee
  let log: any AppendableLog
  var isOpen = true
  var hasStarted = false
  /// The length of the log at the first operation.
  var base: UInt64 = 0
  var tree: Tree
  var pending: [Pending] = []
  var numbering = Numbering()
  /// The root before the first operation that had an effect.
  var loadedRoot: DraftNode?
  /// The memory of the loaded nodes, in bytes.
  var size = 0
  /// Whether a refused put marked nodes as changed.
  var hasMarks = false
  /// The time of the current operation; see ``LiveTree/clock``.
  var time: UInt32 = 0
  /// The nodes from the root down to the position of the current operation. A property so that its storage is reused.
  var path: [Step] = []

  init(_ bee: Hyperbee) throws(BeeError) {
    guard bee.isWritable, let log = bee.log as? any AppendableLog else { throw .readOnly }
    self.bee = bee
    self.log = log
    tree = bee.tree
  }

  /// The number of operations that will become blocks.
  public var count: Int { pending.count }

  /// Whether ``flush()`` would append nothing.
  public var isEmpty: Bool { pending.isEmpty }

  /// Runs `body` as one transaction of the log's storage, if the storage has transactions. The operations and
  /// ``flush()`` inside read and write together.
  public func writing<R>(_ body: () throws -> R) throws -> R { try log.writing(body) }

  /// Discards all operations. A header that the first operation appended stays.
  public func close() {
    isOpen = false
    pending = []
    numbering = Numbering()
    loadedRoot = nil
  }

  /// The entry of `key`, with the operations of this batch; nil when there is none.
  public func get(_ key: [UInt8]) throws -> Hyperbee.Entry? {
    guard isOpen else { throw BeeError.batchClosed }
    guard hasStarted else { return try bee.get(key) }
    guard let found = try find(bee.prefix + key) else { return nil }
    return Hyperbee.Entry(sequence: found, key: key, value: try value(at: found))
  }

  // MARK: The changed tree

  /// The sequence number of the next operation.
  var sequence: UInt64 { base + UInt64(pending.count) }

  /// Prepares the first operation: writes the header of an empty log, and checks that any other log holds a bee.
  func start() throws {
    guard isOpen else { throw BeeError.batchClosed }
    time = bee.live.tick()
    guard !hasStarted else { return }
    if log.length == 0 {
      try log.writing {
        if log.length == 0 { try log.append([Header(metadata: bee.options.metadata).encoded()]) }
      }
    }
    (tree, base) = try log.reading {
      try bee.live.header.expectBee(in: log)
      return (bee.tree, log.length)
    }
    (loadedRoot, size) = try bee.live.take(for: tree)
    hasStarted = true
    numbering = Numbering(base: base)
    pending.reserveCapacity(4)
    path.reserveCapacity(12)
  }

  @inline(__always)
  func root() throws -> DraftNode? {
    if let last = pending.last { return last.root }
    if let loadedRoot { return loadedRoot }
    if tree.version >= 2 { loadedRoot = DraftNode(try tree.load(tree.rootAddress)) }
    return loadedRoot
  }

  @inline(__always)
  func child(_ index: Int, of node: DraftNode) throws -> DraftNode {
    let child =
      try node.children[index].node
      ?? bee.live.keep(tree.load(node.children[index].address), at: index, of: node, in: tree, size: &size)
    child.lastUse = time
    return child
  }

  @inline(__always)
  func search(_ key: [UInt8], in node: DraftNode) throws -> (isHit: Bool, index: Int) {
    try node.keys.search(key) { try bytes(ofKeyAt: $0) }
  }

  func bytes(ofKeyAt sequence: UInt64) throws -> [UInt8] {
    if sequence >= base, sequence - base < UInt64(pending.count) { return pending[Int(sequence - base)].key }
    return try bee.live.key(at: sequence, in: tree, size: &size)
  }

  func value(at sequence: UInt64) throws -> [UInt8]? {
    sequence >= base && sequence - base < UInt64(pending.count)
      ? pending[Int(sequence - base)].value : try tree.block(at: sequence).value
  }

  func find(_ key: [UInt8]) throws -> UInt64? {
    guard var node = try root() else { return nil }
    for _ in 0...Tree.maximumHeight {
      let (isHit, index) = try search(key, in: node)
      if isHit { return node.keys.sequence(index) }
      if node.isLeaf { return nil }
      node = try child(index, of: node)
    }
    throw tree.tooHigh
  }

  /// Whether the condition of an operation, or the rule against duplicates, forbids replacing a stored entry.
  func isRefused(
    _ stored: UInt64, key: [UInt8], value: [UInt8]?, isPut: Bool, _ condition: Hyperbee.Condition?
  ) throws
    -> Bool
  {
    let mayRepeat = !isPut || bee.options.alwaysDuplicate
    if condition == nil, mayRepeat { return false }
    let plainKey = Array(key.dropFirst(bee.prefix.count))
    let previous = Hyperbee.Entry(sequence: stored, key: plainKey, value: try self.value(at: stored))
    if let condition {
      let next = Hyperbee.Entry(sequence: sequence, key: plainKey, value: value)
      if try !condition(previous, next) { return true }
    }
    return !mayRepeat && previous.value == value
  }
}
