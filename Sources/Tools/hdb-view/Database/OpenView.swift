import Autobase
import CompactEncoding
import Corestore
import HyperDB
import Hyperbee
import Hypercore
import HypercoreCrypto
import Registry
import RegistryNode
import StoreToolKit
import ToolKit
import TransportToolKit

/// The log that contains a database, opened read-only: the view of the store's registry, or any other log.
///
/// Nothing is written, so this works while a node is running. All reads use one state of the view, the snapshot that
/// ``current()`` takes.
final class OpenView {
  private let source: Source
  private let encryption: EncryptionOptions
  /// Tells whether a stored view has ended; nil when that does not matter.
  private var present: PresentViews?

  private enum Source {
    case registry(RegistryNode)
    /// A name stands for another log when the indexers of a view change, so it is looked up for each state.
    case log(LogReference, name: String?, Corestore)
    case peers(SparseView)
  }

  /// - Parameter isPast: whether only states at given lengths are read, which a view that has ended has as well.
  init(_ location: StoreLocation, _ options: ViewOptions, _ peers: PeerOptions? = nil, isPast: Bool = false) throws {
    encryption = options.encryption
    if let peers, let view = try Self.connect(location, options, peers, isPast: isPast) {
      source = .peers(view)
      return
    }
    let store = try options.view == nil ? location.openNode(isReadOnly: true) : location.open(isReadOnly: true)
    if let reference = options.view {
      let log = try reference.find(in: store)
      source = .log(reference, name: reference.key == nil ? reference.text : try LogNames(store)[log.key], store)
      guard !isPast else { return }
      present = PresentViews(store)
      if let successor = try log.userData(ReplacedView.successorKey).flatMap({ Fixed32($0) }) {
        Messages.warning(
          "these records may be old: a peer has said that the key of the view is now \(KeyIdentifier.encode(successor))"
        )
      }
    } else if try RegistryNode.baseKey(in: store) != nil {
      source = .registry(try RegistryNode(store))
    } else if try store.has(name: RegistryView.name), let reference = LogReference(argument: RegistryView.name) {
      source = .log(reference, name: RegistryView.name, store)
    } else {
      throw ToolError(
        .negative, "the store holds no registry",
        hints: ["`registry-admin init` creates one", "--view names another log, `hc-log ls` lists them"])
    }
  }

  /// Opens the view that `--view` names by its key, from peers; nil when it is read from the store. If a store was named,
  /// it keeps the fetched blocks.
  private static func connect(
    _ location: StoreLocation, _ options: ViewOptions, _ peers: PeerOptions, isPast: Bool
  ) throws -> SparseView? {
    guard let key = options.view?.key else {
      if peers.peers.isEmpty { return nil }
      throw ToolError(
        .usage, "--peer needs the key of the view", hint: "--view KEY; `registry-admin status` on a node prints it")
    }
    func fetch() throws -> SparseView {
      try SparseView(
        key: key, peers: peers.peers, dht: peers.dht, directory: location.isNamed ? location.resolve().path : nil,
        timeoutMilliseconds: peers.timeoutMilliseconds(), isVerbose: peers.verbose, mayHaveEnded: isPast)
    }
    guard peers.peers.isEmpty else { return try fetch() }
    // Ask the store first: finding the DHT may take a look-up of a name.
    let stored = (try? StoredAs(key, in: location.open(isReadOnly: true))) ?? .nothing
    guard stored != .original, try !peers.dht.nodes().isEmpty else { return nil }
    do { return try fetch() } catch let error as ToolError where stored == .copy && error.status == .temporary {
      Messages.warning("these records are from the copy in the store, and may be old: \(error.message)")
      for hint in error.hints { Messages.hint(hint) }
      return nil
    }
  }

  private enum StoredAs {
    case nothing
    /// A view that was fetched from peers, which may have more of it now.
    case copy
    /// A view of a base that the store keeps, or a log that is no view of a base.
    case original

    init(_ key: Fixed32, in store: Corestore) throws {
      guard try store.has(key: key) else {
        self = .nothing
        return
      }
      let log = try store.get(key: key, isReadOnly: true)
      guard let manifest = log.manifest else {
        self = log.length == 0 ? .nothing : .original
        return
      }
      self = try ViewIdentity.isOfView(manifest) && log.userData(UserDataKey.referrer) == nil ? .copy : .original
    }
  }

  /// Checks that the store still exists. A store that was moved or removed gets no more changes.
  func checkFiles() throws {
    switch source {
    case .registry(let node): try node.store.checkFiles()
    case .log(_, _, let store): try store.checkFiles()
    case .peers: break
    }
  }

  /// Runs `body`. All reads of the store in it see the same state.
  ///
  /// - Throws: when a block is missing, an error that says what to do. A node that continued from a signed state of
  ///   others fetches blocks of the view only when they are read, and a peer may have only some of the blocks.
  func read<R>(_ body: () throws -> R) throws -> R {
    try explaining {
      switch source {
      case .registry(let node): try node.store.read(body)
      case .log(_, _, let store): try store.read(body)
      case .peers: try body()
      }
    }
  }

  /// Calls `body` with every value that `next` returns. Reads in portions, each in one transaction, and calls `body`
  /// between them, since writing the output may block.
  func forEach<T>(_ next: () throws -> T?, _ body: (T) throws -> Void) throws {
    while true {
      let portion = try read { Portion(limit: 500, next) }
      if portion.isEnd { return }
      try explaining { try portion.forEach(body) }
    }
  }

  private func explaining<R>(_ body: () throws -> R) throws -> R {
    do { return try body() } catch LogError.blockNotAvailable(let index, let length) where index < length {
      throw missing("block \(index) of the view")
    } catch MerkleError.missingNode(let index) {
      throw missing("tree node \(index) of the view")
    }
  }

  private func missing(_ what: String) -> ToolError {
    var hints = [
      "a running node fetches missing blocks on request: try again later, or use `rpc-call`",
      "--peer KEY@ADDRESS --view KEY reads missing blocks from a node",
    ]
    if case .log = source { hints[0] = "if `hdb-view apply` made the log, apply the same order again" }
    return ToolError(.temporary, "\(what) is not stored here", hints: hints)
  }

  func current() throws -> ViewState {
    try read {
      switch source {
      case .registry(let node):
        try node.base.reload()
        let view = try node.base.view(RegistryView.name)
        let core = try node.store.get(key: view.key, isReadOnly: true)
        return try ViewState(name: RegistryView.name, core, log: view.snapshot())
      case .log(let reference, let name, let store):
        let core = try reference.find(in: store)
        try present?.check(core)
        return try ViewState(name: name, core, log: nil, cipher: encryption.cipher(core.manifest))
      case .peers(let view): return try ViewState(view, cipher: encryption.cipher(view.manifest()))
      }
    }
  }

  /// Prints what was fetched from peers, if --verbose was given.
  func end() { if case .peers(let view) = source { view.tell() } }
}

struct ViewState {
  let name: String?
  let key: Fixed32
  let log: any ReadableLog
  let signedLength: UInt64
  private let hash: (UInt64) throws -> Fixed32
  /// The number of entries of a registry that its node has stored with the view.
  private let counted: EntryCount?

  /// The state that peers have. All of it is signed.
  init(_ view: SparseView, cipher: (any BlockEncryption)?) throws {
    name = nil
    key = view.key
    let log = try view.log()
    self.log = cipher == nil ? log : DecryptedLog(log, cipher)
    signedLength = log.length
    hash = { try view.treeHash(at: $0) }
    counted = nil
    try checkFormat()
  }

  /// - Parameters:
  ///   - log: the blocks, unless they are read as they are stored.
  ///   - cipher: decrypts the blocks; nil when they are not encrypted.
  init(name: String?, _ core: Hypercore, log: (any ReadableLog)?, cipher: (any BlockEncryption)? = nil) throws {
    self.name = name
    key = core.key
    signedLength = core.length
    // Blocks that are not signed yet are in a draft.
    let session = try core.draftNames().contains("batch") ? core.session(named: "batch") : core
    let tip = try session.snapshotSession()
    self.log = log ?? (cipher == nil ? tip : DecryptedLog(tip, cipher))
    hash = { try tip.treeHash(at: $0) }
    counted = try EntryCount(storedWith: core)
    try checkFormat()
  }

  private func checkFormat() throws {
    guard log.length > 0, try !Hyperbee.isHyperbee(log) else { return }
    throw ToolError(
      .incompatible, "the log holds no database",
      hints: [
        "`hc-log cat` shows what it holds",
        "a view of an encrypted base needs --encryption-key FILE and --base KEY, both with the right key",
      ])
  }

  var length: UInt64 { log.length }

  /// The hash of the roots of the Merkle tree over the first `length` blocks.
  func treeHash(at length: UInt64) throws -> Fixed32 { try hash(length) }

  /// The length that an option selects.
  ///
  /// - Parameter specification: used to check that a transaction ends there; nil to skip this check.
  func length(_ argument: LengthArgument?, _ specification: Specification?) throws -> UInt64 {
    switch argument {
    case nil: return length
    case .signed?: return signedLength
    case .number(let number)?:
      guard number <= length else {
        throw ToolError(.negative, "the view has \(ToolKit.counted(length, "block")), not \(number)")
      }
      guard let specification, try !isBoundary(number, specification) else { return number }
      throw ToolError(
        .usage, "length \(number) lies inside a transaction", hint: try boundaryHint(number, specification))
    }
  }

  func database(_ specification: Specification, at length: UInt64) -> HyperDB {
    HyperDB(Hyperbee(log).at(length), specification.database)
  }

  /// The number of records of a collection, or of keys of an index.
  func count(_ name: String, of database: HyperDB) throws -> Int {
    try name.isExactly(EntryCount.collection)
      ? EntryCount.count(database, from: counted) : database.count(name)
  }

  /// Whether a transaction ended at this length. Index keys are written before their record, so the last block of a
  /// transaction never belongs to an index.
  private func isBoundary(_ length: UInt64, _ specification: Specification) throws -> Bool {
    if length <= 1 || length == self.length { return true }
    return try specification.isRecord(Hyperbee(log).get(sequence: length - 1).key)
  }

  private func boundaryHint(_ length: UInt64, _ specification: Specification) throws -> String {
    var (lower, upper) = (length - 1, length + 1)
    while try !isBoundary(lower, specification) { lower -= 1 }
    while try !isBoundary(upper, specification) { upper += 1 }
    return "the nearest lengths are \(lower) and \(upper)"
  }
}
