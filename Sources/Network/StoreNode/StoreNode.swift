public import ByteCoding
public import Corestore
import Hypercore
import HypercoreCrypto
public import Replication
import Synchronization
public import Transport

/// # StoreNode
///
/// A store that exchanges its logs with other nodes, for programs that do not want to connect ``StoreReplicator``,
/// listeners and event loops themselves.
///
/// ```swift
/// let node = try await StoreNode.start(directory: "node", listen: [TransportAddress("0.0.0.0:7001")!])
/// try await node.run { store in try store.get(name: "events").append([Array("one".utf8)]) }
/// ```
///
/// The store belongs to the node's event loop. ``StoreNode/run(_:)`` passes it to a function there, and tells the peers of
/// everything that the function has appended. The node also notices what other processes append to the same store.
public final class StoreNode: Sendable {
  /// The key that peers accept this node by. It belongs to the store, and is the one that `hc-log replicate` uses.
  public let publicKey: Fixed32
  /// Where the node listens, for other nodes: `KEY@HOST:PORT`.
  public let addresses: [PeerAddress]

  private let loop: TransportLoop
  private let owned: OwnedStore
  private let listener: Listener?
  private let keeper: PeerKeeper
  private let watch: Task<Void, Never>
  /// Set before the thread ends, after which a call would wait forever.
  private let isClosed = Mutex(false)

  private init(
    _ loop: TransportLoop, _ owned: OwnedStore, _ keyPair: KeyPair, _ listener: Listener?, _ keeper: PeerKeeper
  ) {
    self.loop = loop
    self.owned = owned
    self.listener = listener
    self.keeper = keeper
    publicKey = keyPair.publicKey
    addresses = (listener?.addresses ?? []).map { PeerAddress(publicKey: keyPair.publicKey, address: $0) }
    watch = Task {
      for await _ in StoreWatcher.changes(directory: owned.directory) { loop.execute { owned.tellPeers() } }
    }
  }

  /// Opens the store in a directory, and connects to its peers.
  ///
  /// - Parameters:
  ///   - directory: the folder of the store, which is created when it is missing.
  ///   - listen: where to accept connections. Port 0 lets the system choose one: see ``addresses``.
  ///   - peers: nodes to stay connected to. The node tries again until they are there.
  ///   - allowed: the keys that may connect; nil for everyone. Peers only get logs whose keys they know.
  /// - Throws: a `StoreError`, or a `TransportError` when an address cannot be used.
  public static func start(
    directory: String, listen: [TransportAddress] = [], peers: [PeerAddress] = [], allowed: Set<Fixed32>? = nil
  ) async throws -> StoreNode {
    let loop = try TransportLoop.start()
    do {
      let owned = OwnedStore(directory: directory)
      let keyPair = try await loop.run { try owned.open() }
      let makeSession: PeerKeeper.MakeSession = { peer, connection in
        guard connection.role == .initiator || allowed?.contains(peer.publicKey) != false,
          let replicator = owned.replicator
        else { return nil }
        return ConnectionRouter([ReplicationPart(replicator, on: connection, with: peer)])
      }
      let listener =
        listen.isEmpty
        ? nil
        : try await Listener.start(on: loop, addresses: listen, keyPair: keyPair, makeSession: makeSession)
      let keeper = PeerKeeper(on: loop, keyPair: keyPair, peers: peers)
      keeper.start(makeSession)
      return StoreNode(loop, owned, keyPair, listener, keeper)
    } catch {
      await loop.shutdown()
      throw error
    }
  }

  /// Runs `body` with the store, and tells the peers of new blocks.
  ///
  /// `body` must not wait for anything else, because the connections wait for it. Do not keep the store or its logs.
  @discardableResult
  public func run<R: Sendable>(_ body: @escaping @Sendable (Corestore) throws -> R) async throws -> R {
    try checkOpen()
    return try await loop.run { [owned] in
      defer { owned.tellPeers() }
      return try body(owned.opened())
    }
  }

  /// Fetches a log from the peers, and all that is appended to it later.
  ///
  /// - Parameter policy: which blocks to fetch; by default all.
  public func follow(_ key: Fixed32, policy: DownloadPolicy = .everything) async throws {
    try checkOpen()
    try await loop.run { [owned] in
      let log = try owned.opened().get(key: key)
      owned.replicator?.activate(log, policy: policy)
      owned.replicator?.flush()
    }
  }

  private func checkOpen() throws {
    if isClosed.withLock({ $0 }) { throw SessionError.closed("use the node") }
  }

  /// The state of the connection to each of the given peers.
  public func peers() async -> [PeerStatus] { await keeper.status() }

  /// Ends all connections and closes the store.
  public func close() async {
    let wasClosed = isClosed.withLock { isClosed in
      defer { isClosed = true }
      return isClosed
    }
    guard !wasClosed else { return }
    watch.cancel()
    await keeper.drain(timeoutMilliseconds: 2_000)
    await listener?.drain(timeoutMilliseconds: 2_000)
    _ = try? await loop.run { [owned] in owned.close() }
    await loop.shutdown()
  }
}

extension TransportLoop {
  /// Runs `body` on the thread and returns its result.
  fileprivate func run<R: Sendable>(_ body: @escaping @Sendable () throws -> R) async throws -> R {
    try await withCheckedThrowingContinuation { continuation in
      execute { continuation.resume(with: Result { try body() }) }
    }
  }
}
