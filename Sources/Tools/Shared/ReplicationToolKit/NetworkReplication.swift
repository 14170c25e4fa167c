package import ByteCoding
import Corestore
import Glibc
import Hypercore
package import HypercoreCrypto
package import RegistryClient
import Synchronization
package import ToolKit
package import Transport
package import TransportToolKit

/// Replicates over sockets, by running a job on an event loop. The main thread only waits: for the job's end, for
/// signals, and for commits of other processes.
package struct NetworkReplication {
  package let job: ReplicationJob
  package let keyPair: KeyPair
  package let listen: [TransportAddress]
  package let connect: [ServerArgument]
  /// The logs whose peers are looked for in the DHT, and that find this side there.
  package let announced: [Fixed32]
  private let admission: PeerAdmission
  package let isLive: Bool
  package let timeoutMilliseconds: Int64
  package let storeDirectory: String
  /// Prints an address that the tool listens on.
  package let announce: @Sendable (TransportAddress) -> Void
  private let connections: ConnectionPool
  /// Whether the connections stay for the caller's other work.
  private let isLeased: Bool
  private let refusals = PeerWarnings(of: "refused peers")

  /// Without `connect` and `announced`, a run that is not live dials the peers that the job has already.
  ///
  /// - Parameter shared: the connections for those peers, which outlive the run.
  package init(
    job: ReplicationJob, keyPair: KeyPair, listen: [TransportAddress], connect: [ServerArgument],
    announced: [Fixed32] = [], dht: DHTOptions, dhtPort: UInt16? = nil, admission: PeerAdmission, isLive: Bool,
    timeoutMilliseconds: Int64, storeDirectory: String, over shared: ConnectionPool? = nil,
    announce: @escaping @Sendable (TransportAddress) -> Void
  ) throws(ToolError) {
    let loop = if let shared { shared.loop } else { try TransportLoop.forTool() }
    connections =
      shared ?? ConnectionPool(as: keyPair, timeoutMilliseconds: UInt64(clamping: timeoutMilliseconds), on: loop)
    isLeased = shared != nil
    if listen.contains(.dht) {
      let nodes = try dht.serverNodes()
      guard nodes.isChosen else { throw .noDHT() }
      try loop.serve(in: nodes, port: dhtPort)
      loop.dht?.watchReach { Messages.note($0.line) }
    }
    try loop.find(connect + job.dials.addresses.map { ServerArgument($0) }, in: dht)
    if loop.dht == nil, !job.dials.searched.isEmpty { try loop.join(dht.nodes()) }
    self.job = job
    self.keyPair = keyPair
    self.listen = listen
    self.connect = connect
    let found = try Self.peers(of: isLive ? [] : announced, on: loop, dht, timeoutMilliseconds: timeoutMilliseconds)
    let admitted = found.filter { admission.admits($0.key) }
    if connect.isEmpty, admitted.isEmpty, !found.isEmpty { throw admission.refusalOfFoundPeers }
    if !isLive, job.dials.addresses.isEmpty {
      job.dials = Dials(named: connect.map(\.peer), found: admitted.map(\.peer), searched: announced)
    }
    self.announced = announced
    self.admission = admission
    self.isLive = isLive
    self.timeoutMilliseconds = timeoutMilliseconds
    self.storeDirectory = storeDirectory
    self.announce = announce
  }

  private var loop: TransportLoop { connections.loop }

  /// The peers that announce any of the logs.
  private static func peers(
    of logs: [Fixed32], on loop: TransportLoop, _ dht: DHTOptions, timeoutMilliseconds: Int64
  ) throws(ToolError) -> [ServerArgument] {
    var peers: [Fixed32: ServerArgument] = [:]
    let time = UInt64(clamping: timeoutMilliseconds)
    for log in logs {
      do throws(ToolError) {
        for peer in try loop.announcers(of: log, in: dht, timeoutMilliseconds: time, persists: peers.isEmpty) {
          peers[peer.key] = peer
        }
      } catch {
        if peers.isEmpty { throw error }
      }
    }
    if peers.isEmpty, let log = logs.last { throw .notAnnounced(log, option: "--connect") }
    return peers.values.sorted { $0.key < $1.key }
  }

  /// Runs until the job has ended or a termination signal arrives.
  package func run(termination: Int32, ready: () -> Void) throws {
    Heap.reusesLargeBuffers()
    let settings = settings
    let watcher = StoreWatcher(directory: storeDirectory)
    let done = try Wakeup()
    job.onEnd = { done.signal() }
    let keeper = isLive ? makeKeeper(settings) : nil
    let listener = try startListening(settings, keeper)
    for address in listener?.addresses ?? [] { announce(address) }
    if listen.contains(.dht), let dht = loop.dht { listener?.listen(through: dht, admits: accepts, onChange: tell) }
    ready()
    if isLive { Messages.goOnUnread() }
    keeper?.start(makeSession)
    if let keeper { join(keeper) }
    let dialler = Dialler(job, over: connections, admits: admits)
    wait(termination, done, watcher, dialler)
    if let keeper { waiting { await keeper.drain(timeoutMilliseconds: Self.drainMilliseconds) } }
    if let listener { waiting { await listener.drain(timeoutMilliseconds: Self.drainMilliseconds) } }
    close()
    if job.connectionCount == 0, case .failed(let error)? = job.end { throw error }
  }

  /// Whether a peer with this key may connect.
  private var admits: @Sendable (Fixed32) -> Bool { { [admission] in admission.admits($0) } }

  /// The same for a peer that tries to, whose refusal is told.
  private var accepts: @Sendable (Fixed32) -> Bool {
    { [admission, refusals] key in
      if admission.admits(key) { return true }
      refusals.warn("refused the peer \(KeyIdentifier.encode(key)): \(admission.reason)")
      return false
    }
  }

  /// Tells whether peers can find this side by its key.
  private func tell(_ failure: DHTFailure?) {
    guard let failure else { return announce(.dht) }
    Messages.warning("peers cannot find this process by its key in the DHT yet: \(failure)")
    Messages.hint(failure.nextStep)
  }

  /// Connects to the peers that announce the logs, and announces the logs here.
  private func join(_ keeper: PeerKeeper) {
    guard listen.contains(.dht), let dht = loop.dht else { return }
    loop.execute { [job, keyPair, announced, admits] in
      func join(_ log: Fixed32) {
        dht.join(discoveryKey(of: log), as: keyPair, onPeer: { if admits($0) { keeper.found($0) } })
      }
      announced.forEach(join)
      job.goals.filter(\.isAnnounced).map(\.log.key).forEach(join)
      job.onNewGoal = { if $0.isAnnounced { join($0.log.key) } }
    }
  }

  private static let drainMilliseconds: UInt64 = 2_000
  /// How often to check the timeout while no peer is connected.
  private static let patienceMilliseconds: Int32 = 50

  private var settings: TransportSettings {
    var settings = TransportSettings(patienceMilliseconds: UInt64(clamping: timeoutMilliseconds))
    // The blocks of one read are stored in one transaction, so a download gains from large reads.
    if !isLive { settings.readByteCount = 1 << 20 }
    return settings
  }

  private var makeSession: PeerKeeper.MakeSession {
    { [job, admission] peer, connection in
      // A peer that a search has once found is dialled again, even if it has lost its permission since.
      guard admission.strangers(among: [peer.publicKey]).isEmpty else {
        connection.closeSoon()
        return ConnectionRouter([])
      }
      return ConnectionRouter([SilentHeartbeats(admission)] + job.parts(with: peer, on: connection))
    }
  }

  private func startListening(_ settings: TransportSettings, _ keeper: PeerKeeper?) throws -> Listener? {
    guard !listen.isEmpty else { return nil }
    let (loop, keyPair, addresses, makeSession) = (loop, keyPair, listen.filter { $0 != .dht }, makeSession)
    let result: Result<Listener, TransportError> = waiting { [accepts] in
      do throws(TransportError) {
        return .success(
          try await Listener.start(
            on: loop, addresses: addresses, keyPair: keyPair, settings: settings, logger: .messages
          ) { peer, connection in
            guard accepts(peer.publicKey) else { return nil }
            // A named peer may run several commands on one store, which all prove the same key.
            if let keeper, !keeper.isNamed(peer.publicKey), !keeper.admits(connection, with: peer) { return nil }
            return makeSession(peer, connection)
          })
      } catch {
        return .failure(error)
      }
    }
    do { return try result.get() } catch { throw ToolError(error) }
  }

  private func makeKeeper(_ settings: TransportSettings) -> PeerKeeper {
    PeerKeeper(on: loop, keyPair: keyPair, peers: connect.map(\.peer), settings: settings, backoff: .scaled) { status in
      Messages.note("\(status.peer): \(status)")
    }
  }

  /// Waits until the job ends or a signal arrives. Meanwhile reports commits of other processes to the job.
  private func wait(_ termination: Int32, _ done: Wakeup, _ watcher: StoreWatcher, _ dialler: Dialler) {
    loop.execute { [job] in
      dialler.advance(to: Self.now)
      job.look(at: Self.now)
    }
    while true {
      var items = [
        pollfd(fd: termination, events: Int16(POLLIN), revents: 0),
        pollfd(fd: done.descriptor, events: Int16(POLLIN), revents: 0),
        pollfd(fd: watcher.fileDescriptor, events: Int16(POLLIN), revents: 0),
      ]
      poll(&items, 3, isLive ? Int32(StoreWatcher.pollMilliseconds) : Self.patienceMilliseconds)
      if items[0].revents != 0 || items[1].revents != 0 { return }
      if items[2].revents != 0 || watcher.filesChanged() {
        watcher.drain()
        loop.execute { [job] in job.storeChanged(at: Self.now) }
        // Handle a burst of commits together. During a download, they are mostly this process's own.
        poll(&items, 2, isLive ? 2 : Self.patienceMilliseconds)
      }
      // Without a connection nothing else checks the job's deadlines.
      loop.execute { [job, admission] in
        let lapsed = admission.review(job.connections.values.compactMap(\.peer?.publicKey), at: Self.now)
        for connection in job.connections.values where connection.peer.map({ lapsed.contains($0.publicKey) }) == true {
          connection.close()
        }
        job.expire(at: Self.now)
        dialler.advance(to: Self.now)
      }
    }
  }

  /// Ends the replication on its thread, then stops the thread unless it has other work.
  private func close() {
    connections.perform { [self] in
      job.noteLengths()
      if isLeased { connections.leave(job) }
      job.close()
    }
    guard !isLeased else { return }
    connections.close()
    waiting { [loop] in await loop.shutdown() }
  }

  private static var now: UInt64 { TransportLoop.now }
}

/// Wakes a thread that waits in `poll`.
package final class Wakeup: Sendable {
  private let pipe: Pipe
  /// Becomes readable after ``signal()``.
  package var descriptor: Int32 { pipe.readEnd }

  package init() throws {
    guard let pipe = Pipe() else { throw ToolError.system("cannot make a pipe", errno) }
    self.pipe = pipe
  }

  deinit { pipe.close() }

  package func signal() {
    var byte: UInt8 = 0
    _ = write(pipe.writeEnd, &byte, 1)
  }
}
