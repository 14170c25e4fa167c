import Autobase
import CompactEncoding
import Corestore
import Glibc
import HyperDB
import Hyperbee
import Hypercore
import HypercoreCrypto
import Models
import Registry
import RegistryClient
import RegistryNode
import StoreToolKit
import ToolKit
import TransportToolKit
import VerifiedReader
import ViewToolKit

/// The log that contains a database, opened read-only: the view of the store's registry, or any other log.
///
/// Nothing is written, so this works while a node is running. All reads use one state of the view, the snapshot that
/// ``current()`` takes.
final class OpenView {
  private var source: Source
  private let encryption: EncryptionOptions
  /// The definition of `--spec`.
  private let given: Specification?
  /// Finds the successor of a stored view that has ended; nil when that does not matter.
  private var present: PresentViews?
  /// Where the store's node keeps its query index.
  private var indexFolder: String?

  /// Whether the view was found to be a registry.
  private var isRegistry = false
  private var wasEmpty = false
  /// The state to read if the command line names none; nil for the newest one.
  private(set) var defaultLength: LengthArgument?

  private enum Source {
    case registry(RegistryNode)
    /// A name stands for another log when the indexers of a view change, so it is looked up for each state.
    case log(LogReference, name: String?, Corestore)
    case copy(StoredBase)
    case peers(RemoteView)
    /// A proof that is being made, or checked.
    case proof(ProofFile)
  }

  /// - Parameter isPast: whether only states at given lengths are read, which a view that has ended has as well.
  init(
    _ location: StoreLocation, _ options: ViewOptions, _ peers: Fetching? = nil, isPast: Bool = false,
    proof: String? = nil
  ) throws {
    encryption = options.encryption
    given = try options.spec.map { try Specification(directory: $0, options.hyperschema) }
    if let proof {
      source = .proof(try ProofFile(path: proof, encryption.registry))
      return
    }
    if let peers, let view = try RemoteView(location, options, peers, isPast: isPast) {
      source = .peers(view)
      return
    }
    if let key = options.registry?.base?.key, case let store = try location.open(isReadOnly: true),
      try RegistryNode.baseKey(in: store) != key, let base = try StoredBase(encryption, in: store)
    {
      source = .copy(base)
      return
    }
    if options.registry?.system != nil {
      throw ToolError(
        .usage, "--system can be used only when reading from other nodes",
        hint: "to make this store trust a system key, run \(here: "registry-admin init --system KEY")")
    }
    let store = try options.view == nil ? location.openNode(isReadOnly: true) : location.open(isReadOnly: true)
    if let reference = options.view {
      let log = try reference.find(in: store)
      source = .log(reference, name: reference.key == nil ? reference.text : try LogNames(store)[log.key], store)
      guard !isPast else { return }
      present = PresentViews(store)
      if let successor = try log.userData(ReplacedView.successorKey).flatMap({ Fixed32($0) }) {
        Messages.warning(
          "these records may be stale: a peer has reported that the view has moved "
            + "to the new key \(KeyIdentifier.encode(successor))"
        )
      }
    } else if try RegistryNode.baseKey(in: store) != nil {
      let node = try RegistryNode(store)
      guard options.registry?.base?.key ?? node.base.key == node.base.key else {
        throw ToolError(.negative, "the database in this store does not have the base key given with --base")
      }
      source = .registry(node)
      indexFolder = try location.resolve().path + "/index"
    } else if try store.has(name: RegistryView.name), let reference = LogReference(argument: RegistryView.name) {
      source = .log(reference, name: RegistryView.name, store)
    } else {
      throw ToolError(
        .negative, "the store holds no registry",
        hints: [
          "\(here: "registry-admin init") creates a registry",
          "to read another log, name it with --view; \(here: "hc-log ls") lists the logs",
        ])
    }
  }

  /// - Parameter follows: whether later states are read, too.
  convenience init(
    _ location: StoreLocation, _ options: ViewOptions, _ peers: Fetching, _ version: VersionOptions,
    follows: Bool = false,
    proof: String? = nil
  ) throws {
    try self.init(location, options, peers, isPast: version.at?.isNumber == true && !follows, proof: proof)
    switch (version.consistency, source) {
    case (.local?, .peers), (.local?, .proof):
      throw ToolError(
        .usage, "--consistency local works only on a node's own store",
        hint: "use `rpc-call` to read the local state of another node")
    case (.fresh?, _): try catchUp(location, peers)
    case _ where !follows && version.at == nil: try chooseState(version.consistency, location, peers)
    default: break
    }
  }

  /// Sets ``defaultLength`` for a node's own store. Other sources have only one kind of state.
  ///
  /// - Parameter consistency: nil for the user's setting.
  func chooseState(_ consistency: Consistency?, _ location: StoreLocation, _ peers: Fetching?) throws {
    guard let node else { return }
    switch try consistency ?? Settings().value(.consistency, parse: Consistency.init(named:)) ?? .current {
    case .local: break
    case .signed: defaultLength = .signed
    case .fresh:
      try catchUp(location, peers)
      defaultLength = .signed
    default:
      guard try !read({ node.isCurrentByItself }) else { return }
      let member = try StoreMember(node.store, directory: location.resolve().path)
      let update = StoreUpdate(member, timeoutMilliseconds: try Self.timeoutMilliseconds(peers))
      if try explaining(update.perform) { defaultLength = .signed }
    }
  }

  private static func timeoutMilliseconds(_ peers: Fetching?) throws -> UInt64 {
    UInt64(clamping: try Settings.timeoutMilliseconds(peers?.timeout))
  }

  /// Makes a fresh read, so that the next state has all that was signed before.
  func catchUp(_ location: StoreLocation, _ peers: Fetching?) throws {
    switch source {
    case .registry(let node):
      let member = try StoreMember(node.store, directory: location.resolve().path)
      guard member.isRunning else {
        throw ToolError(.temporary, "a fresh read needs a running node, but the node of this store is not running")
      }
      _ = try member.client(timeoutMilliseconds: Self.timeoutMilliseconds(peers)).freshStatus()
    case .peers(let view): try view.catchUp()
    case .log, .copy, .proof:
      throw ToolError(
        .usage,
        "a fresh read is not possible from this source; read from a node's own "
          + "store without --view, or read from other nodes")
    }
  }

  /// Reads the signed state from now on, and notes the blocks.
  func beginProof() throws -> ProofFile {
    let proof: ProofFile
    if case .registry(let node) = source {
      proof = try read {
        try node.base.reload()
        return try ProofFile(node)
      }
    } else if let registry = remote?.registry {
      // A proof has too few blocks to show whose schema fits.
      if given == nil { _ = try reading(at: nil) }
      proof = try ProofFile(registry)
    } else {
      throw ToolError(.usage, "--save-proof needs the store of a node, or --base")
    }
    source = .proof(proof)
    return proof
  }

  /// Nil unless the view is that of the store's own node.
  var node: RegistryNode? { if case .registry(let node) = source { node } else { nil } }

  var remote: RemoteView? { if case .peers(let view) = source { view } else { nil } }

  /// Runs `body`, and for a while again: as long as peers come and go, or the store's node may be fetching what is missing.
  func persisting<R>(_ location: StoreLocation, _ body: () throws -> R) throws -> R {
    guard case .registry(let node) = source else { return try remote?.persisting(body) ?? body() }
    let end = try ContinuousClock.now + .milliseconds(Settings.timeoutMilliseconds(nil))
    while true {
      do { return try body() } catch let error as ToolError where error.status == .temporary {
        let directory = try location.resolve().path
        guard ContinuousClock.now < end, try StoreMember(node.store, directory: directory).isRunning else {
          throw error
        }
        usleep(200_000)
      }
    }
  }

  /// Checks that the store still exists. A store that was moved or removed gets no more changes.
  func checkFiles() throws {
    switch source {
    case .registry(let node): try node.store.checkFiles()
    case .log(_, _, let store): try store.checkFiles()
    case .copy(let base): try base.store.checkFiles()
    case .peers, .proof: break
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
      case .copy(let base): try base.store.read(body)
      case .peers, .proof: try body()
      }
    }
  }

  /// Calls `body` with every value that `next` returns. Reads in portions, each in one transaction, and calls `body`
  /// between them, since writing the output may block.
  func forEach<T>(after head: Portion<T>? = nil, _ next: () throws -> T?, _ body: (T) throws -> Void) throws {
    try explaining { try head?.forEach(body) }
    while true {
      let portion = try read { Portion(limit: 500, next) }
      if portion.isEnd { return }
      try explaining { try portion.forEach(body) }
    }
  }

  private func explaining<R>(_ body: () throws -> R) throws -> R {
    do { return try body() } catch LogError.blockNotAvailable(let index, let length)
      where index < length
      && DamagedBlock.last?.index != index
    {
      guard (try? isCompacted(block: index)) == true else { throw missing("block \(index) of the view") }
      throw ToolError(
        .temporary, "a compaction has removed the state that was being read", hint: "run the command again")
    } catch SessionError.snapshotNotAvailable where node != nil {
      throw ToolError(
        .temporary, "the node has reordered its newest writes while they were being read",
        hint: "run the command again; with --consistency signed, it reads a state that cannot be reordered")
    } catch MerkleError.missingNode(let index) {
      throw missing("tree node \(index) of the view")
    }
  }

  /// Whether the store's node has deleted a block of the view on purpose.
  private func isCompacted(block index: UInt64) throws -> Bool {
    guard let node else { return false }
    let core = try node.store.get(key: node.base.view(RegistryView.name).key, isReadOnly: true)
    let cut = try core.cut()
    return try index < cut.start && !HistoryIterator.Past(of: core, cut: cut).has(index)
  }

  private func missing(_ what: String) -> ToolError {
    var hints = [
      "a running node fetches missing blocks on request: try again later, or use `rpc-call`",
      "to read from another node, pass --base KEY --peer HOST:PORT",
    ]
    if case .log = source {
      hints[0] = "if `hdb-view apply` built this log, run that command again with the same input"
    }
    if case .copy(let base) = source {
      hints[0] = base.fetching + ", unless compaction has deleted the missing data at the peers"
    }
    return ToolError(.temporary, "cannot read the records, because \(what) is not stored here", hints: hints)
  }

  /// The database at the length that `--at` selects.
  ///
  /// - Parameter readsRecords: false if the command is of use without the definition.
  func reading(at argument: LengthArgument?, readsRecords: Bool = true) throws -> Reading {
    // One transaction, since the newest definition is read through unsigned blocks, which the node may replace.
    try read {
      let state = try current()
      let newest = try specification(of: state, readsRecords: readsRecords)
      let length = try state.length(argument ?? defaultLength, newest)
      let isNewest = length == state.length || newest.definition == nil
      return Reading(state, at: length, try isNewest ? newest : specification(of: state, at: length))
    }
  }

  /// The definition of `--spec`, or else the one in the view. Call it while reading.
  ///
  /// - Parameter length: nil for the newest one, which reads all earlier records.
  /// - Throws: ``UnknownSchema``.
  func specification(of state: ViewState, at length: UInt64? = nil, readsRecords: Bool = true) throws -> Specification {
    if let given { return given }
    if state.length == 0, !hasBegun {
      var assumed = Specification.registry
      assumed.isAssumed = true
      return assumed
    }
    let view = DatabaseView(state.log, initial: .registry)
    do {
      if try view.definition().isBuiltIn { try requireRegistry(state) }
      return Specification(try length.map { try view.storedDefinition(at: $0) } ?? view.definition())
    } catch let error as LogError {
      // The first definition is the first record, and its key begins like that of every note.
      let first = try? Hyperbee(state.log).get(sequence: 1).key
      guard readsRecords, first == nil || first?.first == 0xfb else {
        // Without the first record, a foreign view cannot be told from one with a definition.
        if first != nil { try requireRegistry(state) }
        return .registry
      }
      // A node gets the blocks soon. A copy may have only those that a reader of a registry once needed.
      guard first == nil, case .log = source else { throw error }
      try requireRegistry(state)
      Messages.warning(
        "cannot read the database's schema, if it has one, because blocks of the view are "
          + "missing here; reading the records as a registry of models")
      return .registry
    }
  }

  /// Call it for a view without a definition.
  private func requireRegistry(_ state: ViewState) throws {
    switch source {
    case .registry, .proof: return
    case .log, .copy, .peers: if isRegistry || remote?.isOfNode == true { return }
    }
    let verdict = try RegistryEvidence(state.log).verdict(isVouchedFor: remote?.isVouchedFor == true)
    if verdict == false { throw UnknownSchema(wasEmpty: wasEmpty) }
    (isRegistry, wasEmpty) = (verdict == true, state.length <= 1)
  }

  /// The newest state, and the length that `--at` selects, for a view whose schema is unknown.
  func rawState(at argument: LengthArgument?) throws -> (state: ViewState, length: UInt64) {
    let state = try current()
    return (state, try state.length(argument ?? defaultLength, nil))
  }

  /// False for a node that has not applied the first log entry of its base.
  private var hasBegun: Bool { if case .registry(let node) = source { node.base.info.members > 0 } else { true } }

  func current() throws -> ViewState {
    try read {
      switch source {
      case .registry(let node):
        try node.base.reload()
        let view = try node.base.view(RegistryView.name)
        let core = try node.store.get(key: view.key, isReadOnly: true)
        var state = try ViewState(name: RegistryView.name, core, log: view.snapshot())
        (state.writers, state.indexFolder) = (try writers(of: node), indexFolder)
        return state
      case .log(let reference, let name, let store):
        let named = try reference.find(in: store)
        let core = try present?.successor(of: named) ?? named
        var state = try ViewState(name: name, core, log: nil, cipher: encryption.cipher(core.manifest))
        if try core.local(AppliedMark.key) != nil {
          state.writers = AppliedWriters(log: core)
        } else if let node = present?.node, try node.base.view(RegistryView.name).key == core.key {
          state.writers = try writers(of: node)
        }
        return state
      case .copy(let base): return try base.current()
      case .peers(let view): return try view.current(encryption)
      case .proof(let proof):
        return try ViewState(proof.key, signed: proof.log) { _ in
          throw ToolError(.usage, "cannot get the view's tree hash when reading from a saved proof")
        }
      }
    }
  }

  /// The state that ``current()`` has just returned, for a follower. Call it while reading.
  func changeSource(_ state: ViewState, database: @escaping () throws -> HyperDB) -> ChangeSource {
    var changes = ChangeSource(
      state.log, signedLength: state.signedLength, past: state.past,
      treeHash: state.treeHash, database: database)
    if case .registry(let node) = source { changes.add(node) }
    return changes
  }

  private func writers(of node: RegistryNode) throws -> SystemWriters? {
    guard node.base.encryptionKey == nil, try node.store.has(key: node.base.systemKey) else { return nil }
    return try SystemWriters(system: node.store.get(key: node.base.systemKey, isReadOnly: true)) {
      (try? StoredNodeNames.all(of: node)) ?? [:]
    }
  }

  /// Prints what was fetched from peers, if --verbose was given.
  func end() { remote?.tell() }
}
