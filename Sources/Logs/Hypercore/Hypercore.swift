public import ByteCoding
public import HypercoreCrypto

/// A log of blocks, signed by one key pair or by a quorum of several. Any reader can verify any part of it.
///
/// A `Corestore` opens one: `try store.get(name: "events")`. Each instance is a session: on the signed, append-only log
/// itself, on a draft of it, or on a snapshot.
///
/// Every operation runs in its own transaction, or joins the open transaction of the ``context``. A session shows the
/// lengths, heads and blocks of the open transaction. Without one it shows the newest committed state, whichever
/// process wrote it.
///
/// * The *default* session works on the signed log.
/// * ``session(named:overwrite:checkout:)`` opens a *draft*: a separate log on top of the start of this one. A draft is
///   always writable and not signed. ``commit(_:length:sharedLength:signature:checked:keyPair:)`` adds its blocks to
///   the signed log.
/// * ``snapshot()`` keeps the current state.
///
/// ## Tree
///
/// Every block is a leaf of a Merkle tree whose nodes are numbered in one row (``FlatTree``): block i is node 2i, and
/// the inner nodes lie between the leaves. A node consists of its index, the number of bytes below it, and a
/// BLAKE2b-256 hash (``TreeNode``):
///
/// ```
/// leaf    H( 00 ‖ u64le(size) ‖ block )
/// parent  H( 01 ‖ u64le(size of both) ‖ left hash ‖ right hash )
/// tree    H( 02 ‖ for each root, left to right: hash ‖ u64le(index) ‖ u64le(size) )
/// ```
///
/// The roots of a log of n blocks are the largest full subtrees that cover them: one for each 1 bit of n. An append
/// creates a leaf, then a parent for as long as the last two roots are siblings (``MerkleBatch``). All nodes are
/// stored, and none ever changes. A truncation to n blocks reads the roots of n from storage, deletes the nodes from
/// index 2n on and the inner nodes that span the cut, and increments the fork, a counter that the signature covers.
///
/// ## Name and signature
///
/// A ``Manifest`` lists the signers and how many of them must sign. Its hash, `H( MANIFEST ‖ encoded )`, is the core
/// key; `H[core key]("hypercore")` is the discovery key. A head is signed as
///
/// ```
/// TREE ‖ core key ‖ tree hash ‖ u64le(length) ‖ u64le(fork)
/// ```
///
/// with older forms for version 0 manifests and for logs whose key is a public key (``Signable``). The signature of a
/// head is a list, even for one signer (``MultiSignature``). A signer may have signed a longer log; the signature then
/// includes the nodes that extend the head to that length. ``Verifier`` checks signatures.
///
/// ## Proofs
///
/// A reader that trusts a head asks for a block, a node, a byte offset or a newer head (``ProofRequest``). It gets the
/// siblings on the path up to a node that it already has (``Proof``). For a newer head it gets the subtrees that extend
/// its tree, in the order of their leaves, and the signature. ``Prover`` makes proofs. ``ProofChecker`` computes the
/// missing parents, compares them with the stored nodes, and asks ``Verifier`` about new heads. The nodes of a proof
/// are stored with the block in one write, so that the next proof can be shorter.
///
/// When the writer truncated a log, a reader searches for the common start from the roots down (``Reorg``). Two signed
/// heads of the same length and fork with different hashes are a conflict, which ends the log
/// (``ProofChecker/checkConflict(_:signature:)``). ``Audit`` checks a stored log.
///
/// Blocks may be encrypted before they are hashed (``BlockEncryption``).
///
/// Everything in the folders FlatTree, Tree, Manifest, Signature, Proof, Reorg, Encryption and Audit is pure: values
/// and functions over a ``NodeReader``. The folders Log, Storage and Session keep a log in a storage.
///
/// Numbers from peers and files are at most 2^53 − 1. Larger sums are refused.
///
/// Source: docs/reference/formats/hypercore.md §3, §4, §7 to §13.
public final class Hypercore {
  /// The largest size of a block, padding included: 15 MiB.
  public static let maximumBlockSize = 15_728_640

  /// The context whose transactions this session joins.
  public let context: StoreContext
  let core: CoreState
  var state: AreaState
  let frozen: LogSnapshot?
  /// The key pair that signs appends and truncations of the default state.
  public internal(set) var keyPair: KeyPair?
  /// Whether the session was opened for reading only.
  public let isReadOnly: Bool
  /// Encrypts blocks before they are hashed and stored.
  public var encryption: (any BlockEncryption)?
  /// Called after each commit that changed the state, whichever session made it. Changes by other processes are not
  /// reported.
  public var onEvent: ((SessionEvent) -> Void)? {
    didSet { if oldValue == nil && onEvent != nil { state.listeners.append(WeakBox(value: self)) } }
  }
  /// Called once for each cleared range, after the commit and before its events. Only sessions with ``onEvent`` receive
  /// it.
  public var onClear: ((Range<UInt64>) -> Void)?
  /// Called like ``onClear`` with a range that contains all blocks which a commit has stored other than by appending.
  package var onFill: ((Range<UInt64>) -> Void)?
  private(set) var isClosed = false

  init(
    core: CoreState, state: AreaState, frozen: LogSnapshot? = nil, keyPair: KeyPair?, isReadOnly: Bool,
    encryption: (any BlockEncryption)? = nil
  ) {
    context = state.context
    self.core = core
    self.state = state
    self.frozen = frozen
    self.keyPair = keyPair
    self.isReadOnly = isReadOnly
    self.encryption = encryption
  }

  // MARK: Identity

  public var key: Fixed32 { core.record.key }
  /// The name under which the core is looked up and announced.
  public var discoveryKey: Fixed32 { core.record.discoveryKey }
  /// The number of the core in the storage.
  public var id: CoreID { core.record.id }
  /// The manifest, which lists the signers. Nil until it is known.
  public var manifest: Manifest? {
    refresh()
    return core.manifest
  }
  /// The rules for signatures of this core.
  public var verifier: Verifier {
    refresh()
    return core.verifier
  }
  /// Whether the key is the public key of the only signer, as in logs older than manifests.
  public var isCompat: Bool { verifier.isCompat }
  /// Whether two conflicting signatures were found for this core.
  public var isFrozen: Bool {
    refresh()
    return core.record.isFrozen
  }
  /// The name of the draft; nil for the default state.
  public var name: String? { state.area.name }
  public var isSnapshot: Bool { frozen != nil }
  /// Whether the session may append: on a draft, or with a key pair that signs.
  public var isWritable: Bool { !isReadOnly && !isSnapshot && (name != nil || keyPair != nil) }

  // MARK: Lengths

  /// Number of bytes that encryption adds to every block.
  public var padding: Int { encryption?.padding ?? 0 }

  var tree: MerkleTree {
    if let frozen { return frozen.tree }
    refresh()
    return state.tree
  }

  /// The newest default state of the core, even if this session is on a draft or snapshot.
  var mainState: AreaState {
    get throws { try context.mainContext.defaultState(of: id) }
  }

  /// The same for callers that may have no transaction. It begins one only if the store has changed.
  private var newestMainState: AreaState? {
    context.mainContext.loadedState(of: id) ?? (try? context.mainContext.read { try mainState })
  }

  /// Number of blocks.
  public var length: UInt64 { tree.length }
  /// Number of truncations.
  public var fork: UInt64 { tree.fork }
  /// Size of all blocks in bytes, without what encryption adds.
  public var byteLength: UInt64 {
    let tree = tree
    return tree.byteLength - min(tree.byteLength, tree.length * UInt64(padding))
  }
  /// Number of leading blocks of the core that are all stored locally.
  public var contiguousLength: UInt64 {
    refresh()
    let context = context.mainContext
    if let main = context.loadedState(of: id), main.area.contiguousLength >= main.length { return main.length }
    return (try? context.read { try mainState.contiguousLength() }) ?? 0
  }
  /// Number of leading blocks that some peer is known to store.
  public var remoteContiguousLength: UInt64 {
    refresh()
    guard let main = newestMainState else { return 0 }
    return min(main.length, main.area.remoteContiguousLength)
  }
  /// Number of leading blocks that are part of the signed log.
  public var signedLength: UInt64 {
    refresh()
    guard let main = newestMainState else { return 0 }
    return min(main.length, sharedLength)
  }
  /// Number of leading blocks shared with the default state. All of them unless this is a draft.
  public var sharedLength: UInt64 {
    refresh()
    if let frozen { return min(frozen.tree.length, frozen.compatibleLength) }
    if let atomBase { return min(atomBase, state.length) }
    return name == nil ? state.length : state.area.dependency?.length ?? state.length
  }
  /// In an atom, the number of leading blocks that are the same in the log outside.
  var atomBase: UInt64? { context.sharedLengthInAtom(state.id) }

  /// The newest head with its signature. A draft shows the signature of the log from which it was made.
  public func head() throws -> Head {
    try readAlone { view in
      Head(
        fork: view.tree.fork, length: view.tree.length, byteLength: view.tree.byteLength, rootHash: view.tree.hash,
        signature: try frozen?.signature ?? state.signature(), timestamp: state.area.head.timestamp)
    }
  }

  /// The tree hash of the first `length` blocks; of all blocks by default.
  ///
  /// - Throws: ``MerkleError/missingNode(_:)`` when the nodes for that length are not stored.
  public func treeHash(at length: UInt64? = nil) throws -> Fixed32 {
    try readAlone { view in try view.tree(at: length ?? view.tree.length).hash }
  }

  /// The roots of the first `length` blocks; of all blocks by default.
  public func roots(at length: UInt64? = nil) throws -> [TreeNode] {
    try readAlone { view in try view.tree(at: length ?? view.tree.length).roots }
  }

  /// The bytes to sign for a tree of `length` blocks, in the form that contains the core key.
  public func signable(length: UInt64? = nil, fork: UInt64? = nil) throws -> [UInt8] {
    try readAlone { view in
      let tree = try view.tree(at: length ?? view.tree.length)
      return Signable.core(key).bytes(treeHash: tree.hash, length: tree.length, fork: fork ?? tree.fork)
    }
  }

  // MARK: Operations

  /// Reads the head again if another process may have changed it. Keeps the known head inside a transaction, and when
  /// the storage fails: the next operation that can throw reports that failure.
  func refresh() {
    guard !isClosed, core.isStale || state.isStale || !context.isInTransaction && !context.isCurrent else { return }
    try? context.read {
      try core.refresh()
      try state.refresh()
    }
  }

  /// Checks whether another process changed the log. Every operation does so too; this one reports the result.
  ///
  /// - Returns: whether length or fork differ from those that this session last saw.
  @discardableResult
  public func update() throws -> Bool {
    guard frozen == nil else { return false }
    let before = (state.length, state.fork)
    return try read("update") { view in before != (view.tree.length, view.tree.fork) }
  }

  /// Runs a reading operation in a transaction, on the state that this session shows.
  func read<R>(_ operation: String = "read", _ body: (any LogView) throws -> R) throws -> R {
    guard !isClosed else { throw SessionError.closed(operation) }
    return try context.read {
      try core.refresh()
      try refreshState()
      return try body(frozen ?? state)
    }
  }

  /// A node removes the draft of a view when it is signed or computed again, also under the snapshot of another process.
  private func refreshState() throws {
    do { try state.refresh() } catch SessionError.closed(let operation) where name != nil {
      guard let frozen, try frozen.move(to: mainState) else { throw SessionError.closed(operation) }
      state = frozen.state
    }
  }

  /// Runs a reading operation that stores nothing, so that it can run twice; see ``StoreContext/readAlone(_:)``.
  func readAlone<R>(_ operation: String = "read", _ body: (any LogView) throws -> R) throws -> R {
    guard !isClosed else { throw SessionError.closed(operation) }
    return try context.readAlone {
      try core.refresh()
      try refreshState()
      return try body(frozen ?? state)
    }
  }

  func write<R>(_ operation: String, _ body: () throws -> R) throws -> R {
    guard !isClosed else { throw SessionError.closed(operation) }
    return try context.write {
      try core.refresh()
      try state.refresh()
      return try body()
    }
  }

  /// Ends the session. Other sessions on the log stay open.
  public func close() {
    isClosed = true
    onEvent = nil
    onClear = nil
    onFill = nil
  }
}

/// A change to a log.
public enum SessionEvent: Hashable, Sendable {
  /// Blocks were appended, or the head of a longer log was learned.
  case append
  /// The log was truncated to `length`, and `fork` is its new fork.
  case truncate(length: UInt64, fork: UInt64)
}

/// The state that a session shows: live, or a snapshot.
protocol LogView: NodeReader {
  var tree: MerkleTree { get }
  func block(at index: UInt64) throws -> [UInt8]?
  func hasBlock(_ index: UInt64) throws -> Bool
  func tree(at length: UInt64) throws -> MerkleTree
}

extension AreaState: LogView {}
extension LogSnapshot: LogView {}
