import ArgumentParser
import Autobase
import ByteCoding
import Corestore
import Glibc
import Hyperbee
import Hypercore
import HypercoreCrypto
import IndexEncoder
import RegistryCalls
import RegistryClient
import RegistryNode
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit
import VerifiedReader
import ViewToolKit

/// A view that is read from other nodes, whatever becomes of its key.
final class RemoteView {
  private enum Way {
    /// The key that the user has named is the present one, as far as the peers say.
    case named(SparseView)
    case proven(RemoteRegistry)
  }

  private var way: Way
  private let options: RemoteRegistry.Options
  /// The view of the last state; nil while it is empty.
  private var view: SparseView?
  private var length: UInt64 = 0
  /// What a fresh read must show.
  private var leastLength: UInt64 = 0
  private var cut = Cut.none { didSet { if cut != oldValue { keptBlocks = nil } } }
  /// Whether one of our nodes has proved the last state as that of its own database.
  private(set) var isOfNode = false
  private var hasAskedForCut = false
  private var isPersisting = false
  /// The blocks with the entries of the first state after the cut.
  private var keptBlocks: Set<UInt64>?

  /// Nil when the view is read from the store.
  init?(_ location: StoreLocation, _ named: ViewOptions, _ fetching: Fetching, isPast: Bool) throws {
    let (peers, dht) = (fetching.nodes.peers, fetching.nodes.dht)
    if named.registry == nil { try ServerArgument.requireKeys(peers, option: "--peer") }
    guard let key = named.view?.key ?? named.registry?.base?.key else {
      if peers.isEmpty { return nil }
      throw ToolError(
        .usage, "--peer also requires --base, the key of the database to read",
        hint: "pass --base KEY; `registry-admin key base` prints the key at any node")
    }
    // Ask the store first: finding the DHT may take a look-up of a name.
    let lookUp = Result {
      try peers.isEmpty ? unlessAbsent { try StoredAs(key, in: location.open(isReadOnly: true)) } : nil
    }
    // A store that cannot be read matters only if no node can be asked.
    let stored = (try? lookUp.get()) ?? .nothing
    var options = try fetching.options(location, isPast: isPast)
    (options.encryptionKey, options.viewName) = (try named.encryption.file?.key(), named.encryption.viewName)
    self.options = options
    if let name = named.registry?.name {
      if stored == .base, try named.registry?.system == nil || dht.nodes().isEmpty { return nil }
      guard try !peers.isEmpty || !dht.nodes().isEmpty else {
        if try lookUp.get() == .original { return nil }
        throw ToolError(
          .usage, "the store does not hold this database, and no node was given to read it from",
          hint:
            "name a node with --peer HOST:PORT, find nodes with --dht NODES, or make a "
            + "local copy with \(here: "hc-log replicate --whole-base")"
        )
      }
      let registry = try RemoteRegistry(name, options)
      if stored == .original, try Self.unlessUnreachable(registry.find) == nil { return nil }
      way = .proven(registry)
      return
    }
    guard try !peers.isEmpty || (stored == .nothing || stored == .copy) && !dht.nodes().isEmpty else { return nil }
    let find = { try Self.way(to: key, options) }
    guard let found = try stored == .copy ? Self.unlessUnreachable(find) : find() else { return nil }
    way = found
  }

  /// Nil, after a warning, if the copy in the store has to do.
  private static func unlessUnreachable<R>(_ ask: () throws -> R) throws -> R? {
    do { return try ask() } catch let failure as any ToolErrorConvertible where failure.toolError.status == .temporary {
      let error = failure.toolError
      Messages.warning("these records come from the store's local copy, and may be stale: \(error.message)")
      for hint in error.hints { Messages.hint(hint) }
      return nil
    }
  }

  private static func way(to key: Fixed32, _ options: RemoteRegistry.Options) throws -> Way {
    do {
      let view = try options.nodes.view(key, at: options.servers, mayHaveEnded: options.isPast)
      guard let (manifest, hints) = view.doubt else { return .named(view) }
      // Nodes of other programs do not say, but their logs do. A mirror has none.
      if let registry = try? RemoteRegistry(.formerView(manifest), options), (try? registry.find()) != nil {
        return .proven(registry)
      }
      Messages.warning(
        "these records may be stale: no peer has confirmed that this view is still in use "
          + "(the database moves to a new view key when its indexers change)"
      )
      for hint in hints { Messages.hint(hint) }
      return .named(view)
    } catch let replaced as ReplacedView {
      guard let manifest = replaced.manifest else { throw replaced }
      return .proven(try RemoteRegistry(.formerView(manifest), options))
    }
  }

  private enum StoredAs {
    case nothing
    /// A view that was fetched from peers, which may have more of it now.
    case copy
    /// A view of a base that the store keeps, or a log that is no view of a base.
    case original
    /// The key of the store's own registry.
    case base

    init(_ key: Fixed32, in store: Corestore) throws {
      guard try store.has(key: key) else {
        self = .nothing
        return
      }
      let log = try store.get(key: key, isReadOnly: true)
      if try RegistryNode.baseKey(in: store) == key {
        self = .base
      } else if let manifest = log.manifest {
        self = try ViewIdentity.isOfView(manifest) && log.userData(UserDataKey.referrer) == nil ? .copy : .original
      } else {
        self = log.length == 0 ? .nothing : .original
      }
    }
  }

  /// Whether one of our nodes says so, of a view that is named by its key.
  var isVouchedFor: Bool { registry == nil && view?.isOfNode == true }

  var registry: RemoteRegistry? { if case .proven(let registry) = way { registry } else { nil } }

  /// Lets a node make a fresh read, so that the next state has all that was signed before.
  func catchUp() throws {
    let servers = try registry?.servers() ?? options.servers
    guard !servers.isEmpty else { throw ToolError(.usage, "a fresh read needs --base or --peer") }
    leastLength = try options.nodes.client(servers).freshStatus().signedLength
    if case .named(let view) = way { _ = view.hasGrown(to: leastLength, within: options.nodes.timeoutMilliseconds) }
  }

  func current(_ encryption: EncryptionOptions) throws -> ViewState {
    let key: Fixed32
    var cipher: (any BlockEncryption)?
    switch way {
    case .named(let named): (view, key, length) = (named, named.key, named.log().length)
    case .proven(let registry):
      let found = try registry.find()
      (view, key, length) = (try registry.view(of: found), found.view.key, found.view.length)
      view?.failsSoon = isPersisting
      (cut, isOfNode) = (found.cut, found.servers.contains { !found.unproven.contains($0) })
      if let choice = found.choice, let manifest = view?.manifest() {
        cipher = found.state.cipher(of: choice, manifest)
      }
    }
    guard length >= exchange(&leastLength, with: 0) else {
      throw ToolError(
        .temporary,
        "the fresh read failed: the view fetched from the nodes is older than "
          + "the latest signed state that a node has reported")
    }
    let view = view
    cipher = try cipher ?? view.flatMap { try encryption.cipher($0.manifest()) }
    let log: any ReadableLog = view?.log(at: length) ?? MemoryLog()
    let plain = cipher == nil ? log : DecryptedLog(log, cipher)
    var state = try ViewState(key, signed: plain, avoidsHeader: view?.isOfNode != true) {
      try view?.treeHash(at: $0) ?? MerkleTree().hash
    }
    state.findPast = { [self, log = state.log] in past(of: log) }
    return state
  }

  /// What the nodes have compacted. The signed tree says which blocks are kept, so a node cannot leave out a record.
  private func past(of log: any ReadableLog) -> HistoryIterator.Past {
    // Only the proof of a node's state names its cut.
    if case .named(let view) = way, !hasAskedForCut, view.mayBeCompacted, let manifest = view.manifest(),
      ViewIdentity.isOfView(manifest)
    {
      (cut, hasAskedForCut) = ((try? RemoteRegistry(.formerView(manifest), options).find().cut) ?? Cut.none, true)
    }
    return .init(cut) { [self] block in
      if keptBlocks == nil {
        let bee = Hyperbee(log)
        guard try bee.endsBatch(at: cut.state) else {
          throw ToolError(
            .incompatible,
            "a node sent invalid information about compaction: the view length at which it "
              + "claims to have compacted is in the middle of a transaction")
        }
        var (entries, found) = (try bee.at(cut.state).range(KeyRange()), Set<UInt64>())
        while let entry = try entries.next() { found.insert(entry.sequence) }
        keptBlocks = found
      }
      return keptBlocks?.contains(block) == true
    }
  }

  /// Returns when the view has grown, or after a second: a view that has ended tells nobody.
  func wait(milliseconds: Int) throws {
    let span = UInt64(clamping: min(milliseconds, 1_000))
    guard let view else { return _ = usleep(UInt32(span) * 1_000) }
    guard !view.hasGrown(to: length + 1, within: span), case .named(let old) = way else { return }
    guard old.doubt == nil, let manifest = old.manifest(), ViewIdentity.isOfView(manifest) else { return }
    way = .proven(try RemoteRegistry(.formerView(manifest), options))
  }

  /// Runs `body`, and again with new connections while nodes come and go, or compact.
  func persisting<R>(_ body: () throws -> R) throws -> R {
    isPersisting = true
    let end = TransportLoop.now + options.nodes.timeoutMilliseconds
    while true {
      do { return try body() } catch let error as any ToolErrorConvertible where error.toolError.status == .temporary {
        guard let registry, TransportLoop.now < end else { throw error }
        registry.disconnect()
        usleep(200_000)
      }
    }
  }

  /// Prints what was fetched, if --verbose was given.
  func tell() { view?.tell() }
}
