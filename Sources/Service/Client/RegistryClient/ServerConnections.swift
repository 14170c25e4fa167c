import HypercoreCrypto
import Synchronization
import Transport

/// The connections of a ``FailoverCaller``: at most one to each server, dialled on demand and shared by all tasks.
final class ServerConnections: Sendable {
  private typealias Dial = Result<RPCClient, TransportError>

  private struct Slot {
    /// Counts the dials, so that the end of an old connection does not discard a newer one.
    var generation = 0
    var client: RPCClient?
    var waiters: [AsyncStream<Dial>.Continuation] = []
  }

  let servers: [PeerAddress]
  let loop: TransportLoop
  private let keyPair: KeyPair
  private let dialMilliseconds: UInt64
  private let slots: Mutex<[Slot]>
  private let currentIndex = Atomic(0)
  private let closed = Atomic(false)

  init(_ servers: [PeerAddress], keyPair: KeyPair, dialMilliseconds: UInt64, on loop: TransportLoop) {
    (self.servers, self.keyPair, self.dialMilliseconds, self.loop) = (servers, keyPair, dialMilliseconds, loop)
    slots = Mutex(servers.map { _ in Slot() })
  }

  /// The index of the server that gets new calls.
  var current: Int { currentIndex.load(ordering: .relaxed) }
  var isClosed: Bool { closed.load(ordering: .sequentiallyConsistent) }

  /// Makes the next server the current one. Calls that fail together advance it only once.
  func failOver(from server: Int) {
    _ = currentIndex.compareExchange(expected: server, desired: (server + 1) % servers.count, ordering: .relaxed)
  }

  /// Connects to the first server that accepts.
  func connectToAny() async throws(TransportError) -> RPCClient {
    var first: TransportError?
    for server in servers.indices {
      do { return try await connection(to: server) } catch { first = first ?? error }
      failOver(from: server)
    }
    close()
    throw first ?? .closed
  }

  func connection(to server: Int) async throws(TransportError) -> RPCClient {
    guard !isClosed, !Task.isCancelled else { throw .closed }
    let (results, waiter) = AsyncStream<Dial>.makeStream()
    let (open, newGeneration): (RPCClient?, Int?) = slots.withLock { slots in
      if let client = slots[server].client { return (client, nil) }
      slots[server].waiters.append(waiter)
      guard slots[server].waiters.count == 1 else { return (nil, nil) }
      slots[server].generation += 1
      return (nil, slots[server].generation)
    }
    if let open { return open }
    if let newGeneration { dial(server, newGeneration) }
    for await result in results { return try result.get() }
    throw .closed
  }

  private func dial(_ server: Int, _ generation: Int) {
    @Sendable func update(_ result: Dial) {
      let waiters = slots.withLock { slots -> [AsyncStream<Dial>.Continuation] in
        guard slots[server].generation == generation else { return [] }
        slots[server].client = try? result.get()
        return exchange(&slots[server].waiters, with: [])
      }
      if isClosed { loop.execute { self.close() } }
      for waiter in waiters { waiter.yield(result) }
    }
    var settings = TransportSettings()
    (settings.connectTimeoutMilliseconds, settings.handshakeTimeoutMilliseconds) = (dialMilliseconds, dialMilliseconds)
    RPCClient.dial(
      servers[server], on: loop, keyPair: keyPair, settings: settings, onOpen: { update(.success($0)) },
      onEnd: { update(.failure($0)) })
  }

  /// Stops using a connection that may be dead. Calls of other tasks that are in flight on it can still finish.
  func discard(_ client: RPCClient, of server: Int) {
    slots.withLock { if $0[server].client === client { $0[server].client = nil } }
    client.end()
  }

  func close() {
    closed.store(true, ordering: .sequentiallyConsistent)
    for client in slots.withLock({ slots in slots.indices.compactMap { slots[$0].client.take() } }) { client.close() }
  }
}
