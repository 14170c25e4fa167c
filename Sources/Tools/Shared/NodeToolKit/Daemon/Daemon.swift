import ByteCoding
import Corestore
import Glibc
package import HypercoreCrypto
import JSON
package import Logging
import RegistryNode
import RegistryToolKit
import ToolKit
package import Transport
package import TransportToolKit

/// Starts the server, waits for signals and for commits of other processes, and shuts the server down.
///
/// This is all that the main thread does. Connections, calls and the store belong to the thread of the event loop.
package struct Daemon {
  /// A server of another protocol on the same event loop.
  package struct SideServer: Sendable {
    let address: String
    /// Ends the connections that have lost their rights. Called on the event loop.
    let review: @Sendable () -> Void
    let drain: @Sendable (_ timeoutMilliseconds: Int64) async -> Void

    package init(
      address: String, review: @escaping @Sendable () -> Void, drain: @escaping @Sendable (Int64) async -> Void
    ) {
      (self.address, self.review, self.drain) = (address, review, drain)
    }
  }

  /// Where to listen; nil for the default address, which gives way to another one. One that the user named never does.
  package var addresses: [TransportAddress]? = []
  /// What to tell other members instead of these addresses.
  package var advertised: [String] = []
  package var peers: [PeerAddress] = []
  package var nodes = DHTNodes.none
  /// The UDP port that the user has named.
  package var dhtPort: UInt16?
  package var maximumConnectionCount = 1_024
  /// How long open calls may take at the end.
  package var drainMilliseconds: Int64 = 30_000
  package var sideServer: ((TransportLoop, Logger) throws -> SideServer)?

  package let reporter: Reporter
  private let termination: Int32
  private let statusRequests: Int32
  /// A whole node handles the commits of others within this time together. They are rare, and its own wake it, too: after one of
  /// those, it pauses longer.
  private static let pauseMilliseconds: (others: Int32, own: Int32) = (5, 50)

  /// Begins to catch signals. Do this before the store is opened.
  package init(_ reporter: Reporter) throws {
    self.reporter = reporter
    termination = try Signals.catchTermination()
    Signals.outliveTerminal()
    statusRequests = try StatusSignal.catchRequests()
  }

  /// Refuses addresses and peers that need a DHT when there is none.
  package static func check(_ listen: [ListenAddress], peers: [ServerArgument], nodes: DHTNodes) throws {
    guard !nodes.isChosen else { return }
    if listen.contains(where: { $0.address == .dht }) { throw ToolError.noDHT() }
    if let peer = peers.first(where: { $0.address == .dht }) { throw ToolError.noDHT(peer) }
  }

  /// Serves until a signal asks the process to end.
  package func run(_ service: any DaemonService, keyPair: KeyPair, ready: () -> Void) throws {
    let (host, drainMilliseconds) = (service.host, drainMilliseconds)
    let relay = host?.stage == .calls ? host?.relay : nil
    let relayAddress = relay.map { TransportAddress.unix(path: $0.path) }
    var settings = RPCServerSettings(publicKey: keyPair.publicKey)
    settings.relayKey = relay?.keyPair.publicKey
    settings.transport.maximumConnectionCount = maximumConnectionCount
    settings.onOpen = { [reporter] peer in
      service.connectionCount += 1
      reporter.opened(peer)
    }
    settings.onClose = { [reporter] peer, reason in
      service.connectionCount -= 1
      reporter.closed(peer, reason)
    }
    let loop = try TransportLoop.forTool()
    if nodes.isChosen { try loop.serve(in: nodes, port: dhtPort) }
    let watcher = host.map { StoreWatcher(directory: $0.directory) }
    var dialing = settings.transport
    // The buffer grows only while reads fill it, as those of files do.
    dialing.readByteCount = 1 << 20
    dialing.punchMilliseconds = 40_000
    let keeper = PeerKeeper(on: loop, keyPair: keyPair, peers: peers, settings: dialing, backoff: .scaled) {
      [reporter] in
      reporter.peer($0)
    }
    let vouched = Set(peers.map(\.publicKey) + [host?.joined?.server].compactMap(\.self))
    loop.execute {
      host?.peers = keeper
      host?.gate.vouched = vouched
      service.start(on: loop)
    }
    let side = try sideServer?(loop, logger)
    let standard = Self.standardAddress(after: host?.joined)
    let named = (addresses ?? [standard]) + [relayAddress].compactMap(\.self)
    var looksForNeighbour = false
    var started = start(service, loop, named, keyPair, settings, keeper)
    if addresses == nil, case .failure(.listenFailed(.tcp(let name, _), let reason)) = started {
      started = start(service, loop, [.tcp(host: name, port: 0)], keyPair, settings, keeper)
      if case .success(let server) = started {
        reporter.gaveWay(standard, because: reason, to: server.addresses[0])
        looksForNeighbour = peers.isEmpty && !nodes.isChosen && host?.joined == nil
      }
    }
    if case .failure = started, let side { waiting { await side.drain(0) } }
    let server = try started.get()
    let listening = server.addresses.compactMap { if case .tcp = $0 { "\($0)" } else { nil } }
    let dht = nodes.argument
    loop.execute {
      host?.driver.listening = listening
      host?.driver.dht = dht
    }
    if let relay { StoreOwner.handOver(relay.path) }
    let tools = listenForTools(service, loop, keyPair, settings)
    LogTime.begin()
    keeper.start { peer, connection in server.session(with: peer, on: connection) }
    if let host {
      let own = OwnAddresses(advertised: advertised, listening: server.addresses)
      loop.execute { Rounds(host, keeper, own, on: loop) { side?.review() } }
    }
    if looksForNeighbour, let registry = host?.registryKey {
      loop.execute { [reporter] in Neighbour(at: standard, of: registry, for: keeper, on: loop) { reporter.isAlone() } }
    }
    // Before the node's own addresses: scripts take the last line for the newest address of the node.
    if let side { reporter.listening(http: side.address) }
    for address in server.addresses where address != relayAddress {
      reporter.listening(address, key: keyPair.publicKey)
    }
    if let dht = loop.dht {
      dht.watchReach { [reporter] in reporter.reachable($0) }
      server.listen(through: dht) { [reporter] in reporter.announced(keyPair.publicKey, $0) }
      loop.execute { host?.join(dht, keeper) }
    }
    wait(service, loop, watcher, ready: ready)
    loop.execute { service.stopWaiting() }
    let deadline = ContinuousClock.now + .milliseconds(drainMilliseconds)
    waiting {
      async let outgoing: Void = keeper.drain(timeoutMilliseconds: UInt64(drainMilliseconds))
      async let requests: Void? = side?.drain(drainMilliseconds)
      await server.drain(timeoutMilliseconds: UInt64(drainMilliseconds))
      await tools?.drain(timeoutMilliseconds: UInt64(drainMilliseconds))
      await outgoing
      _ = await requests
    }
    // Commands also finish the calls that they have begun for callers that have disconnected since.
    while service.unfinishedCount > 0, ContinuousClock.now < deadline { usleep(5_000) }
    let unfinished = service.unfinishedCount
    service.stop()
    waiting { await loop.shutdown() }
    if unfinished > 0 {
      throw ToolError(
        .temporary, "\(counted(unfinished, "call was", "calls were")) not finished within \(drainMilliseconds) ms",
        hint: "--timeout gives them more time")
    }
  }

  /// A node that was invited from another machine must be reachable, or it would meet only the one that has invited it.
  private static func standardAddress(after invitation: Invitation?) -> TransportAddress {
    guard case .tcp(_, let port) = ListenAddress.standard.address,
      invitation?.addresses.contains(where: { TransportAddress($0)?.isLocal == false }) == true
    else { return ListenAddress.standard.address }
    return .tcp(host: "0.0.0.0", port: port)
  }

  private var logger: Logger { Logger(label: "node") { [reporter] _ in ReporterLog(reporter) } }

  private func start(
    _ service: any DaemonService, _ loop: TransportLoop, _ addresses: [TransportAddress], _ keyPair: KeyPair,
    _ settings: RPCServerSettings, _ keeper: PeerKeeper
  ) -> Result<RPCServer, TransportError> {
    waiting { [logger] in
      do throws(TransportError) {
        return .success(
          try await RPCServer.start(
            on: loop, addresses: addresses, keyPair: keyPair, service: FrontDesk(before: service, isOfStore: false),
            settings: settings, logger: logger,
            peers: keeper
          ) { peer, connection in service.host?.parts(with: peer, on: connection) ?? [] })
      } catch {
        return .failure(error)
      }
    }
  }

  /// The node works without this socket, which not every file system can hold.
  private func listenForTools(
    _ service: any DaemonService, _ loop: TransportLoop, _ keyPair: KeyPair, _ settings: RPCServerSettings
  ) -> RPCServer? {
    guard let host = service.host, host.hasPeers else { return nil }
    let path = host.tools.path
    defer { StoreOwner.handOver(path) }
    return waiting { [logger] in
      try? await RPCServer.start(
        on: loop, addresses: [.unix(path: path)], keyPair: keyPair,
        service: FrontDesk(before: service, isOfStore: true),
        settings: settings, logger: logger)
    }
  }

  /// Waits for a signal that ends the server. Meanwhile, reports the status on request, and lets the base take in
  /// commits of other processes.
  private func wait(_ service: any DaemonService, _ loop: TransportLoop, _ watcher: StoreWatcher?, ready: () -> Void) {
    let host = service.host
    let socket = host.flatMap { $0.hasPeers ? StatusSocket(directory: $0.directory) : nil }
    ready()
    Messages.goOnUnread()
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
      let patience = watcher == nil ? -1 : isPaused ? pause : Int32(StoreWatcher.pollMilliseconds)
      poll(&items, nfds_t(items.count), patience)
      if items[0].revents != 0 { return }
      if items[1].revents != 0 {
        Descriptors.drain(statusRequests)
        tellStatus(service, on: loop)
      }
      isFull = false
      if items[3].revents != 0, let socket {
        while let client = socket.accept() { loop.execute { StatusSocket.answer(client, service.report().object) } }
        // A connection that cannot be accepted makes `poll` return at once, so ignore the socket until the next
        // event, or for a second.
        isFull = socket.isFull
      }
      let wasPaused = isPaused
      isPaused = false
      // A stage also looks when nothing has woken it, since another one may have ended.
      guard let host, let watcher, host.stage != nil || items[2].revents != 0 || !wasPaused && watcher.filesChanged()
      else { continue }
      watcher.drain()
      isPaused = host.stage == nil
      host.followSoon(on: loop)
    }
  }

  /// The main thread can report at once that the event loop is waiting for the store.
  private func tellStatus(_ service: any DaemonService, on loop: TransportLoop) {
    if let (count, time) = service.delay {
      let text = "\(counted(count, "call waits", "calls wait")) for the store since \(time)"
      reporter.status(text, JSONObject([("calls", .integer(Int64(count))), ("waits", .string(text))]))
    }
    loop.execute { [reporter] in
      let (text, object) = service.report()
      reporter.status(text, object)
    }
  }
}

extension DaemonService {
  fileprivate func report() -> (text: String, object: JSONObject) {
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
