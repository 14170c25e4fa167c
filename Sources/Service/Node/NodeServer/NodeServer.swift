import Basics
import Corestore
import Glibc
package import HypercoreCrypto
import JSON
import Pipelines
import RegistryNode
import Remedies
package import Transport

/// # NodeServer
///
/// Runs a node, or one of its stages, on sockets: for `rpc-serve`, `hc-log replicate --base`, `ab-linearize follow`, and for
/// other programs. It catches no signal and prints nothing.
///
/// The thread that calls ``serve(until:statusRequests:ready:ending:)`` only waits: for shutdown, status requests and
/// commits of other processes. ``NodeHost`` does the work, on the event loop.
package final class NodeServer: @unchecked Sendable {
  /// A server of another protocol on the same event loop.
  package struct AuxiliaryServer: Sendable {
    /// As users type them.
    let addresses: [String]
    /// Closes the connections that have lost their permissions. ``MaintenanceTimer`` calls it.
    let review: @Sendable () -> Void
    /// Finishes the work that needs a running node, before the shutdown begins.
    let finish: @Sendable () -> Void
    let drain: @Sendable (_ timeoutMilliseconds: Int64) async -> Void

    package init(
      addresses: [String], review: @escaping @Sendable () -> Void, finish: @escaping @Sendable () -> Void,
      drain: @escaping @Sendable (Int64) async -> Void
    ) {
      (self.addresses, self.review, self.finish, self.drain) = (addresses, review, finish, drain)
    }
  }

  private let host: NodeHost?
  private let extra: (any ExtraMethods)?
  private let keyPair: KeyPair
  private let configuration: NodeConfiguration
  private let reporter: Reporter
  private let loop: TransportLoop
  private let keeper: PeerKeeper
  private let watcher: StoreWatcher?
  private var side: AuxiliaryServer?
  private var servers: (open: RPCServer, tools: RPCServer?)?
  /// Whether another process has the default address, and this node knows no other way to its peers.
  private var looksForLocalPeer = false
  private var connectionCount = 0 {
    didSet {
      loop.assertOnThread()
      host?.connectionCount = connectionCount
    }
  }
  private var maintenance: MaintenanceTimer?
  private var localDiscovery: LocalPeerDiscovery?

  /// How long a whole node ignores the store's watcher after a commit, so that it handles a burst of commits together.
  /// Most commits are its own and need no handling, so the pause after an own commit is longer.
  private static let pauseMilliseconds: (others: Int32, own: Int32) = (5, 50)

  /// Starts the node and opens its sockets. The server takes over `loop`, and shuts it down even if the start fails.
  ///
  /// - Parameters:
  ///   - host: nil for a server without a store.
  ///   - makeSide: starts the side server, if any; called after the node's start has been queued on the loop.
  package init(
    _ host: NodeHost?, extra: (any ExtraMethods)? = nil, keyPair: KeyPair, _ configuration: NodeConfiguration,
    _ reporter: Reporter, on loop: TransportLoop, makeSide: () throws -> AuxiliaryServer? = { nil }
  ) throws {
    (self.host, self.extra, self.keyPair, self.configuration) = (host, extra, keyPair, configuration)
    (self.reporter, self.loop) = (reporter, loop)
    watcher = host.map { StoreWatcher(directory: $0.directory) }
    var dialing = RPCServerSettings(publicKey: keyPair.publicKey).transport
    dialing.maximumConnectionCount = configuration.maximumConnectionCount
    // The buffer grows only while reads fill it, as those of files do.
    dialing.readByteCount = 1 << 20
    dialing.punchMilliseconds = 40_000
    keeper = PeerKeeper(on: loop, keyPair: keyPair, peers: configuration.peers, settings: dialing, backoff: .scaled) {
      reporter.peer($0)
    }
    let named = Set(configuration.peers).subtracting(configuration.publicPeers)
    let vouched = Set(named.map(\.publicKey) + [host?.joined?.server].compactMap(\.self))
    loop.execute { [keeper, cluster = configuration.cluster] in
      host?.peers = keeper
      host?.gate.vouched = vouched
      host?.start(on: loop)
      if let host, host.hasPeers { host.monitor = cluster.map { ClusterMonitor($0, host, reporter, on: loop) } }
    }
    do {
      side = try makeSide()
      try listen()
    } catch {
      if let side { waiting { await side.drain(0) } }
      end()
      throw error
    }
  }

  /// The socket at which the calls stage receives calls from the peers stage; nil in any other process.
  private var relayAddress: TransportAddress? {
    host?.stage == .calls ? host?.relay.map { .unix(path: $0.path) } : nil
  }

  private func listen() throws(TransportError) {
    let named = (configuration.addresses ?? [standardAddress]) + [relayAddress].compactMap(\.self)
    var started = start(at: named, isOfStore: false)
    if configuration.addresses == nil, case .failure(.listenFailed(.tcp(let name, _), let reason)) = started {
      started = start(at: [.tcp(host: name, port: 0)], isOfStore: false)
      if case .success(let server) = started {
        reporter.fellBack(standardAddress, because: reason, to: server.addresses[0])
        looksForLocalPeer = configuration.peers.isEmpty && loop.dht == nil && host?.joined == nil
      }
    }
    let server = try started.get()
    servers = (server, nil)
    guard let host else { return }
    loop.execute { [dht = configuration.dht] in
      host.driver.listening = server.addresses.compactMap { if case .tcp = $0 { "\($0)" } else { nil } }
      host.driver.dht = dht
    }
    if case .unix(let path) = relayAddress { StoreOwner.handOver(path) }
    guard host.hasPeers else { return }
    // The node works without this socket, which not every file system can hold.
    servers?.tools = try? start(at: [.unix(path: host.tools.path)], isOfStore: true).get()
    StoreOwner.handOver(host.tools.path)
  }

  /// The default address. A node that was invited from another machine listens on all interfaces, or it would connect
  /// only with the node that invited it.
  private var standardAddress: TransportAddress {
    guard case .tcp(_, let port) = TransportAddress.standard,
      host?.joined?.addresses.contains(where: { TransportAddress($0)?.isLocal == false }) == true
    else { return .standard }
    return .tcp(host: "0.0.0.0", port: port)
  }

  private func start(at addresses: [TransportAddress], isOfStore: Bool) -> Result<RPCServer, TransportError> {
    var settings = RPCServerSettings(publicKey: keyPair.publicKey)
    settings.relayKey = relayAddress == nil ? nil : host?.relay?.keyPair.publicKey
    settings.transport.maximumConnectionCount = configuration.maximumConnectionCount
    if !isOfStore, let host, host.hasPeers {
      settings.transport.onKeyRejected = { [weak host] in host?.noteMisdirectedCall() }
    }
    // The hub keeps connections to its own node open, which say nothing about callers and peers.
    settings.onOpen = { [weak self, reporter] peer in
      if !isOfStore { self?.connectionCount += 1 }
      reporter.opened(peer)
    }
    settings.onClose = { [weak self, reporter] peer, reason in
      if !isOfStore { self?.connectionCount -= 1 }
      reporter.closed(peer, reason)
    }
    let relay = (host?.stage == .peers ? host?.relay : nil).map { socket in
      RPCRelay(
        to: PeerAddress(publicKey: keyPair.publicKey, address: .unix(path: socket.path)), as: socket.keyPair, on: loop,
        onMiss: { [reporter] in
          let absence = QuotedCommand.aimingAll(in: NodeStage.calls.absence(), at: .here)
          reporter.refused("calls are refused, because they need \(absence)", .call)
        })
    }
    let router = CallRouter(host, extra, relay, isOfStore: isOfStore, on: loop)
    return waiting { [self, settings, host = isOfStore ? nil : host] in
      do throws(TransportError) {
        return .success(
          try await RPCServer.start(
            on: loop, addresses: addresses, keyPair: keyPair, service: router, settings: settings,
            logger: reporter.logger, peers: isOfStore ? nil : keeper
          ) { peer, connection in host?.parts(with: peer, on: connection) ?? [] })
      } catch {
        return .failure(error)
      }
    }
  }

  /// Where callers and peers reach the server.
  package var addresses: [TransportAddress] { servers?.open.addresses.filter { $0 != relayAddress } ?? [] }

  /// Connects to the peers, and serves.
  ///
  /// - Parameters:
  ///   - termination: a descriptor that becomes readable when the server is to end.
  ///   - statusRequests: a non-blocking descriptor that gets a byte when the status is to be reported.
  ///   - ending: called first in a shutdown, while the loop still runs. A ``NodeHost/refusal`` also causes a shutdown.
  /// - Returns: how many calls of ``ExtraMethods`` were still unfinished after the shutdown's time limit.
  package func serve(
    until termination: Int32, statusRequests: Int32 = -1, ready: () -> Void, ending: () -> Void = {}
  ) -> Int {
    guard let (server, tools) = servers else { return 0 }
    announce(server)
    wait(termination, statusRequests, ready: ready)
    ending()
    if let host, host.refusal != nil { loop.execute { host.node.logGate.isRefusedClone = true } }
    side?.finish()
    let deadline = TransportLoop.now + UInt64(configuration.drainMilliseconds)
    let requests = side.map(beginDrain)
    let time = deadline - min(deadline, TransportLoop.now)
    loop.execute { [host] in host?.calls.beginShutdown() }
    waiting { [keeper] in
      async let outgoing: Void = keeper.drain(timeoutMilliseconds: time)
      await server.drain(timeoutMilliseconds: time)
      await tools?.drain(timeoutMilliseconds: time)
      await outgoing
      await requests?.value
    }
    // Commands also finish the calls that they have begun for callers that have disconnected since.
    while extra?.unfinishedCount ?? 0 > 0, TransportLoop.now < deadline { usleep(5_000) }
    defer { end() }
    return extra?.unfinishedCount ?? 0
  }

  /// Gives open HTTP requests a moment in which the node still gets votes. Unlike callers, their clients would not
  /// ask another node for the outcome of a write.
  private func beginDrain(of side: AuxiliaryServer) -> Task<Void, Never> {
    let (time, isDrained) = (configuration.drainMilliseconds, Monitor(false))
    let task = Task.detached {
      await side.drain(time)
      isDrained.change { $0 = true }
    }
    let end = TransportLoop.now + min(UInt64(time) / 2, TimeScale.scaled(2_000))
    while host?.refusal == nil, TransportLoop.now < end, !isDrained.wait(milliseconds: 10, until: { $0 }) {
      // Another stage may do the signing, and nothing else watches the store any more.
      host?.followSoon(on: loop)
    }
    return task
  }

  private func end() {
    extra?.stop()
    loop.execute { [host] in host?.stop() }
    waiting { [loop] in await loop.shutdown() }
    (maintenance, localDiscovery, servers, side) = (nil, nil, nil, nil)
    host?.release()
  }

  private func announce(_ server: RPCServer) {
    keeper.start { peer, connection in server.session(with: peer, on: connection) }
    if let host {
      let own = OwnAddresses(advertised: configuration.advertised, listening: server.addresses)
      loop.execute { [self, side, standard = standardAddress] in
        maintenance = MaintenanceTimer(host, keeper, own, on: loop) { side?.review() }
        host.monitor?.start()
        host.driver.http = side?.addresses.first { $0.hasPrefix("http:") }
        guard looksForLocalPeer else { return }
        localDiscovery = LocalPeerDiscovery(
          at: standard, of: host.registryKey, for: keeper, on: loop, onMiss: reporter.foundNoPeers)
      }
    }
    // Before the node's own addresses: scripts take the last line for the newest address of the node.
    for address in side?.addresses ?? [] { reporter.listening(http: address) }
    for address in addresses { reporter.listening(address, key: keyPair.publicKey) }
    guard let dht = loop.dht else { return }
    dht.watchReach { [reporter] in reporter.reachable($0) }
    server.listen(through: dht) { [reporter, keyPair] in reporter.announced(keyPair.publicKey, $0) }
    loop.execute { [host, keeper] in host?.join(dht, keeper) }
  }

  /// Blocks until shutdown. Meanwhile reports the status on request, and tells the node of other processes' commits.
  private func wait(_ termination: Int32, _ statusRequests: Int32, ready: () -> Void) {
    let socket = host.flatMap { $0.hasPeers ? StatusSocket(directory: $0.directory) : nil }
    ready()
    var isPaused = false
    var isFull = false
    while true {
      var items = [
        pollfd(fd: termination, events: Int16(POLLIN), revents: 0),
        pollfd(fd: statusRequests, events: Int16(POLLIN), revents: 0),
        pollfd(fd: isPaused ? -1 : watcher?.fileDescriptor ?? -1, events: Int16(POLLIN), revents: 0),
        pollfd(fd: isFull ? -1 : socket?.descriptor ?? -1, events: Int16(POLLIN), revents: 0),
      ]
      let pause = host?.hasFollowedOthers == true ? Self.pauseMilliseconds.others : Self.pauseMilliseconds.own
      let timeout = watcher == nil ? -1 : isPaused ? pause : Int32(StoreWatcher.pollMilliseconds)
      poll(&items, nfds_t(items.count), timeout)
      if items[0].revents != 0 || host?.refusal != nil { return }
      if items[1].revents != 0 {
        var byte: UInt8 = 0
        while read(statusRequests, &byte, 1) > 0 {}
        reportStatus()
      }
      isFull = false
      if items[3].revents != 0, let socket {
        while let client = socket.accept() {
          loop.execute { [self] in
            // Commands that wait for a signature connect here: see `LiveStatus.requestVotes`.
            host?.driver.requestVotes(at: loop.now)
            StatusSocket.answer(client, currentStatus().object)
          }
        }
        // A connection that cannot be accepted makes `poll` return at once, so ignore the socket until the next
        // event, or for a second.
        isFull = socket.isFull
      }
      let wasPaused = isPaused
      isPaused = false
      // A stage also checks the store when `poll` has timed out, since another stage may have exited.
      guard let host, let watcher, host.stage != nil || items[2].revents != 0 || !wasPaused && watcher.filesChanged()
      else { continue }
      watcher.drain()
      isPaused = host.stage == nil
      host.followSoon(on: loop)
    }
  }

  /// Reports the status. A slow batch is reported first, from the calling thread, since it blocks the loop's report.
  private func reportStatus() {
    if let (count, start) = host?.calls.batch, case let time = Duration.milliseconds(TransportLoop.now - start),
      time > .milliseconds(100)
    {
      let text = "\(counted(count, "call waits", "calls wait")) for the store since \(time)"
      reporter.status(text, JSONObject([("calls", .integer(Int64(count))), ("waits", .string(text))]))
    }
    loop.execute { [self] in
      let (text, object) = currentStatus()
      reporter.status(text, object)
    }
  }

  private func currentStatus() -> (text: String, object: JSONObject) {
    loop.assertOnThread()
    let callCount = (extra?.unfinishedCount ?? 0) + (host?.calls.waitingCount ?? 0)
    var object = JSONObject([
      ("connections", .integer(Int64(connectionCount))), ("calls", .integer(Int64(callCount))),
    ])
    var text = "\(counted(connectionCount, "connection")), \(counted(callCount, "call")) in progress"
    guard let host else { return (text, object) }
    do {
      let status = try host.status()
      text += status.line
      for (name, value) in status.object() { object[name] = value }
    } catch {
      object["waits"] = .string("the store: \(error)")
      text += "; waits for the store: \(error)"
    }
    return (text, object)
  }
}
