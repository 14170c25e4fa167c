import ByteCoding
import Corestore
import Glibc
import HTTP
import HypercoreCrypto
import Logging
import ToolKit
import Transport
import TransportToolKit

/// Starts the server, waits for signals and for commits of other processes, and shuts the server down.
///
/// This is all that the main thread does. Connections, calls and the store belong to the thread of the event loop.
struct Daemon {
  let service: NodeService
  let reporter: Reporter
  let termination: Int32
  let statusRequests: Int32
  /// Whether the address is the default, which gives way to another one. An address that the user named never does.
  var givesWay = false
  /// The key of the node's registry; nil for a server of commands.
  var registry: Fixed32?
  /// Commits within this time are handled together.
  private static let pauseMilliseconds: Int32 = 5

  /// Serves until a signal asks the process to end.
  func run(
    addresses: [TransportAddress], keyPair: KeyPair, maximumConnectionCount: Int, drainMilliseconds: Int64,
    storeDirectory: String?, peers: [PeerAddress], nodes: [DatagramSocket.Address], http: HTTPSetup?,
    ready: () -> Void
  ) throws {
    var settings = RPCServerSettings(publicKey: keyPair.publicKey)
    settings.transport.maximumConnectionCount = maximumConnectionCount
    settings.onOpen = { [service, reporter] peer in
      service.connectionCount += 1
      reporter.opened(peer)
    }
    settings.onClose = { [service, reporter] peer, reason in
      service.connectionCount -= 1
      reporter.closed(peer, reason)
    }
    let loop = try TransportLoop.forTool()
    if !nodes.isEmpty { try loop.join(nodes, isServing: true) }
    let watcher = storeDirectory.map { StoreWatcher(directory: $0) }
    let keeper = PeerKeeper(on: loop, keyPair: keyPair, peers: peers, settings: settings.transport, backoff: .scaled) {
      [reporter] in
      reporter.peer($0)
    }
    service.start(on: loop, peers: keeper)
    let web = try http.map { try service.listen($0, on: loop, logger: logger) }
    var looksForNeighbour = false
    var started = start(loop, addresses, keyPair, settings, keeper)
    if givesWay, case .failure(.listenFailed(.tcp(let host, let port), let reason)) = started {
      started = start(loop, [.tcp(host: host, port: 0)], keyPair, settings, keeper)
      if case .success(let server) = started {
        reporter.gaveWay(.tcp(host: host, port: port), because: reason, to: server.addresses[0])
        looksForNeighbour = peers.isEmpty && nodes.isEmpty
      }
    }
    if case .failure = started, let web { waiting { await web.drain(timeoutMilliseconds: 0) } }
    let server = try started.get()
    LogTime.begin()
    keeper.start { peer, connection in server.session(with: peer, on: connection) }
    if looksForNeighbour, let registry {
      loop.execute { [reporter] in
        Neighbour(at: addresses[0], of: registry, for: keeper, on: loop) { reporter.isAlone() }
      }
    }
    // Before the node's own addresses: scripts take the last line for the newest address of the node.
    if let web { reporter.listening(web.address) }
    for address in server.addresses { reporter.listening(address, key: keyPair.publicKey) }
    if let dht = loop.dht {
      server.listen(through: dht) { [reporter] in reporter.announced(keyPair.publicKey, $0) }
      service.join(dht, on: loop, peers: keeper)
    }
    ready()
    Messages.goOnUnread()
    wait(loop, watcher, storeDirectory.flatMap { StatusSocket(directory: $0) })
    loop.execute { [service] in service.registry?.stopWaiting() }
    let deadline = ContinuousClock.now + .milliseconds(drainMilliseconds)
    waiting {
      async let outgoing: Void = keeper.drain(timeoutMilliseconds: UInt64(drainMilliseconds))
      async let requests: Void? = web?.drain(timeoutMilliseconds: drainMilliseconds)
      await server.drain(timeoutMilliseconds: UInt64(drainMilliseconds))
      await outgoing
      _ = await requests
    }
    // Commands also finish the calls that they have begun for callers that have disconnected since.
    while service.pending.value > 0, ContinuousClock.now < deadline { usleep(5_000) }
    let unfinished = service.pending.value
    service.stop()
    waiting { await loop.shutdown() }
    if unfinished > 0 {
      throw ToolError(
        .temporary, "\(counted(unfinished, "call was", "calls were")) not finished within \(drainMilliseconds) ms",
        hint: "--timeout gives them more time")
    }
  }

  private var logger: Logger { Logger(label: "rpc-serve") { [reporter] _ in ReporterLog(reporter) } }

  private func start(
    _ loop: TransportLoop, _ addresses: [TransportAddress], _ keyPair: KeyPair, _ settings: RPCServerSettings,
    _ keeper: PeerKeeper
  ) -> Result<RPCServer, TransportError> {
    waiting { [service, logger] in
      do throws(TransportError) {
        return .success(
          try await RPCServer.start(
            on: loop, addresses: addresses, keyPair: keyPair, service: service, settings: settings, logger: logger,
            peers: keeper
          ) { peer, connection in service.parts(with: peer, on: connection) })
      } catch {
        return .failure(error)
      }
    }
  }

  /// Waits for a signal that ends the server. Meanwhile, reports the status on request, and lets the base take in
  /// commits of other processes.
  private func wait(_ loop: TransportLoop, _ watcher: StoreWatcher?, _ socket: StatusSocket?) {
    var isPaused = false
    var isFull = false
    while true {
      var items = [
        pollfd(fd: termination, events: Int16(POLLIN), revents: 0),
        pollfd(fd: statusRequests, events: Int16(POLLIN), revents: 0),
        pollfd(fd: isPaused ? -1 : watcher?.fileDescriptor ?? -1, events: Int16(POLLIN), revents: 0),
        pollfd(fd: isFull ? -1 : socket?.descriptor ?? -1, events: Int16(POLLIN), revents: 0),
      ]
      let patience = watcher == nil ? -1 : isPaused ? Self.pauseMilliseconds : Int32(StoreWatcher.pollMilliseconds)
      poll(&items, nfds_t(items.count), patience)
      if items[0].revents != 0 { return }
      if items[1].revents != 0 {
        Descriptors.drain(statusRequests)
        service.tellStatus(on: loop, reporter)
      }
      isFull = false
      if items[3].revents != 0, let socket {
        while let client = socket.accept() { service.answerStatus(on: loop, client) }
        // A connection that cannot be accepted makes `poll` return at once, so ignore the socket until the next
        // event, or for a second.
        isFull = socket.isFull
      }
      let wasPaused = isPaused
      isPaused = false
      guard let watcher, items[2].revents != 0 || !wasPaused && watcher.filesChanged() else { continue }
      watcher.drain()
      isPaused = true
      loop.execute { [service] in service.follow() }
    }
  }
}
