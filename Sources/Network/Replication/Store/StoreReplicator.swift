public import ByteCoding
public import Hypercore
public import HypercoreCrypto
public import Protomux

/// The replication of all logs of a store over any number of connections.
///
/// ```
/// StoreReplicator ─┬─ CoreReplicator, one per log ────────────┐
///                  ├─ WakeupTopic, one per base ──────────────┤  CorePeer, WakeupPeer: one on each connection
///                  └─ ReplicationStream, one per connection ──┘
/// ```
///
/// Logs in use (``activate(_:policy:)``) are offered on every connection: when the connection starts, when the log
/// comes into use, and again from time to time after a rejection. Other stored logs are opened when a peer asks for
/// them by discovery key, served while the peer is connected, and closed after a few seconds without use. A log
/// that is not stored is never created: the peer gets a REJECT.
///
/// Peers can make this side hold only a limited amount of data. Answers are created only while the carrier accepts
/// them (``ReplicationSettings/maximumQueuedByteCount``), the data of one read is stored before the next read,
/// waiting requests are counted over all logs of a connection (``StoreReplicationSettings/maximumQueuedRequests``),
/// and only stored logs are opened for peers.
///
/// A state machine without I/O or a clock, on the thread of the store. The caller
///
/// * attaches each connection, and passes the events of its muxer to the resulting stream;
/// * calls ``flush()`` at the end of each read, ``expire(at:)`` no later than ``nextDeadline``, and
///   ``logsChanged()`` after each commit to the store, by any process.
///
/// Source: docs/reference/formats/wire.md §10.
public final class StoreReplicator {
  /// The store from which logs are opened when a peer asks for them.
  public let store: any LogStore
  /// Limits and options.
  public let settings: StoreReplicationSettings
  /// Decides whether a peer may open a stored log that is not in use. If nil, every peer may.
  public var admits: ((ReplicationStream, Fixed32) -> Bool)?
  /// Decides whether a log in use is offered on a connection. A peer may still ask for it.
  package var offers: (Fixed32, ReplicationStream) -> Bool = { _, _ in true }
  /// Keeps a log from a peer for now, even if it is in use. `isAsked` is true if the peer has asked for it.
  package var withholds: (Hypercore, ReplicationStream, _ isAsked: Bool) -> Bool = { _, _, _ in false }
  /// Returns the topic for an identifier that a peer has asked for and that is not in ``topics``.
  public var onUnknownTopic: ((ReplicationStream, Fixed32) -> WakeupTopic?)?
  /// Called when a connection was added or removed.
  public var onStream: ((ReplicationStream) -> Void)?
  /// Called when a peer has opened, rejected or closed a log.
  public var onPeer: ((ReplicationStream, CoreReplicator, CorePeerChange) -> Void)?
  /// Called when a peer has asked for a block that counted as stored, but whose file outside the store has changed.
  package var onUnreadableBlock: ((Hypercore) -> Void)?
  /// Called once for a connection whose peer has a log that ends before the cut here, and cannot be upgraded from there.
  package var onPeerBeforeCut: ((ReplicationStream) -> Void)?
  /// Called with a log and its former length after it has taken over a head that no peer could prove from that length.
  package var onUnconnectedHead: ((Hypercore, UInt64) -> Void)?

  /// Called when data of a completely downloaded log has arrived. If it is set, the owner stores the data soon, by
  /// ``storeArrivals(with:)`` or ``flush()``: see ``readCompleted()``.
  public var onArrival: (() -> Void)?

  /// The connections, in the order in which they were attached.
  public private(set) var streams: [ReplicationStream] = []
  /// The topics that are offered or answered, by identifier.
  public private(set) var topics: [Fixed32: WakeupTopic] = [:]
  var cores: [Fixed32: AttachedCore] = [:]
  private var touched: [AttachedCore] = []
  private(set) var now: UInt64 = 0
  private var nextIdleCheck: UInt64?
  /// The store context's count of commits by other processes, when it was last checked.
  private var seenGeneration: UInt64?

  /// Creates a replicator for a store, without connections.
  public init(store: any LogStore, settings: StoreReplicationSettings = .init()) {
    self.store = store
    self.settings = settings
  }

  // MARK: Connections

  /// Adds a connection whose handshake is complete, and offers all logs and topics in use on it. The offers leave
  /// in one batch with other output that is queued before the carrier writes.
  public func attach(
    _ carrier: any MuxCarrier, role: StreamRole, handshakeHash: [UInt8], remotePublicKey: Fixed32? = nil, now: UInt64
  ) -> ReplicationStream {
    tell(now)
    let stream = ReplicationStream(
      self, carrier: carrier, role: role, handshakeHash: handshakeHash, remotePublicKey: remotePublicKey)
    streams.append(stream)
    for core in sorted(cores.values) where core.isActive { offer(core.log.discoveryKey, on: stream) }
    for topic in topics.values.sorted(by: { $0.identifier < $1.identifier }) where topic.isActive { stream.open(topic) }
    onStream?(stream)
    return stream
  }

  func remove(_ stream: ReplicationStream) {
    guard let index = streams.firstIndex(where: { $0 === stream }) else { return }
    streams.remove(at: index)
    scheduleIdleCheck()
    onStream?(stream)
  }

  // MARK: Logs

  /// Replicates a log with all current and future peers.
  ///
  /// - Parameters:
  ///   - log: the log in its default state; kept until ``deactivate(_:)``.
  ///   - policy: which data to download; with ``DownloadPolicy/none`` the log is only served.
  @discardableResult
  public func activate(_ log: Hypercore, policy: DownloadPolicy = .everything) -> CoreReplicator {
    let core: AttachedCore
    if let known = cores[log.discoveryKey] {
      core = known
    } else {
      core = AttachedCore(makeReplicator(log), ownsSession: false)
      cores[log.discoveryKey] = core
    }
    let wasActive = core.isActive
    core.isActive = true
    if core.replicator.downloadPolicy != policy { core.replicator.downloadPolicy = policy }
    // Like the reference, say this even for logs that are only served. Otherwise a peer that does not need the log
    // yet would close the channel, and miss later blocks.
    core.replicator.isDownloading = true
    touch(core)
    if !wasActive || policy != .none { for stream in streams { offer(log.discoveryKey, on: stream) } }
    return core.replicator
  }

  /// Opens the channel of a log in use, if ``offers`` allows it.
  package func offer(_ discoveryKey: Fixed32, on stream: ReplicationStream) {
    if let core = cores[discoveryKey], offers(discoveryKey, stream) { stream.open(core) }
  }

  /// Offers rejected logs again on all connections, and resets their delays. Call this when the other sides may
  /// have learned of new logs.
  public func offerAgain() {
    for stream in streams { stream.offerAgain() }
    flush()
  }

  /// Stops offering a log and downloading it. Peers that have it open are still served.
  public func deactivate(_ discoveryKey: Fixed32) {
    guard let core = cores[discoveryKey], core.isActive else { return }
    core.isActive = false
    core.replicator.downloadPolicy = .none
    core.replicator.isDownloading = false
    touch(core)
    scheduleIdleCheck()
  }

  /// The replicator of a log that is in use or being served; nil for any other log.
  public func core(_ discoveryKey: Fixed32) -> CoreReplicator? { cores[discoveryKey]?.replicator }

  /// The replicators of all logs in use or being served, in the order in which the logs were stored.
  public var coreReplicators: [CoreReplicator] {
    sorted(cores.values).map(\.replicator)
  }

  private func sorted(_ cores: some Sequence<AttachedCore>) -> [AttachedCore] {
    cores.sorted { $0.log.id.rawValue < $1.log.id.rawValue }
  }

  /// The blocks exchanged with peers so far, by discovery key, for all logs in use or being served.
  public var traffic: [Fixed32: LogTraffic] { cores.mapValues(\.replicator.traffic) }

  /// Whether a log is in use.
  public func isActive(_ discoveryKey: Fixed32) -> Bool { cores[discoveryKey]?.isActive == true }

  /// Finds or opens the log that a peer has asked for; nil if it is not stored or the peer may not have it.
  func find(_ discoveryKey: Fixed32, for stream: ReplicationStream) -> AttachedCore? {
    if let core = cores[discoveryKey] {
      return core.isActive || admits?(stream, discoveryKey) != false ? core : nil
    }
    guard settings.opensStoredLogs, admits?(stream, discoveryKey) != false,
      // If the store cannot be read, reject the log: the failure is reported where the application reads the store.
      let log = try? store.log(discoveryKey: discoveryKey)
    else { return nil }
    let replicator = makeReplicator(log)
    replicator.downloadPolicy = .none
    replicator.isDownloading = false
    let core = AttachedCore(replicator, ownsSession: true)
    cores[discoveryKey] = core
    return core
  }

  private func makeReplicator(_ log: Hypercore) -> CoreReplicator {
    let replicator = CoreReplicator(log, settings: settings.core)
    replicator.onUnreadableBlock = { [weak self] in self?.onUnreadableBlock?(log) }
    replicator.onUnconnectedHead = { [weak self] in self?.onUnconnectedHead?(log, $0) }
    replicator.onPeerBeforeCut = { [weak self] peer in
      guard let stream = self?.streams.first(where: { $0.carrier === peer.carrier }) else { return }
      if !exchange(&stream.isReportedBehind, with: true) { self?.onPeerBeforeCut?(stream) }
    }
    return replicator
  }

  // MARK: Topics

  /// Adds a topic. An active topic is offered on every connection; others only answer.
  public func add(_ topic: WakeupTopic) {
    topics[topic.identifier] = topic
    if topic.isActive { for stream in streams { stream.open(topic) } }
  }

  /// Removes a topic and closes its channels.
  public func remove(_ topic: WakeupTopic) {
    guard topics[topic.identifier] === topic else { return }
    topics[topic.identifier] = nil
    topic.close()
  }

  /// Marks a topic as active, and offers it on all connections where it is not open yet.
  public func activate(_ topic: WakeupTopic) {
    topic.isActive = true
    for stream in streams { stream.open(topic) }
  }

  // MARK: Events

  /// Includes a log in the next ``flush()``. Call this after making a request to its ``CoreReplicator``.
  public func touch(_ discoveryKey: Fixed32) {
    if let core = cores[discoveryKey] { touch(core) }
  }

  func touch(_ core: AttachedCore) {
    guard !core.isTouched else { return }
    core.isTouched = true
    touched.append(core)
  }

  /// Ends the read of a connection. The same as ``flush()``, unless an owner wants to store the arrived data together
  /// with what follows from it.
  public func readCompleted() {
    guard let onArrival, touched.contains(where: \.hasArrivals) else { return flush() }
    onArrival()
  }

  /// Whether ``storeArrivals(with:)`` has something to store.
  public var hasArrivals: Bool { touched.contains(where: \.hasArrivals) }

  /// Stores the arrived data of completely downloaded logs, and runs `body`, in one transaction. `body` must not change
  /// these logs. Call ``flush()`` afterwards, which tells peers of the result.
  ///
  /// - Throws: the error of `body` or of the store. Then nothing is stored, and the next ``flush()`` stores the data
  ///   alone.
  public func storeArrivals<R>(with body: () throws -> R) throws -> R {
    let arrived = touched.filter(\.hasArrivals).map(\.replicator)
    guard let context = arrived.first?.log.context else { return try body() }
    do {
      return try context.write(durability: .relaxed) {
        for core in arrived { try core.processGathered(isTakenIn: true) }
        return try body()
      }
    } catch {
      for core in arrived { core.keepProcessed() }
      throw error
    }
  }

  /// Ends a read: stores what has arrived, answers requests and sends new ones, log by log.
  public func flush() {
    touched.first?.log.context.turn {
      while !touched.isEmpty {
        let cores = touched
        touched.removeAll(keepingCapacity: true)
        for core in cores {
          core.isTouched = false
          core.replicator.flush()
        }
      }
    }
  }

  /// Announces changes to peers after a commit to the store. Blocks that are signed here are made durable first.
  ///
  /// - Throws: an error of the store. Then no peer was told, and the next call tries again.
  public func logsChanged() throws {
    guard let context = cores.values.first?.log.context else { return }
    var changed: [(core: AttachedCore, state: AttachedCore.State)] = []
    try context.read {
      let isForeign = context.generation != seenGeneration
      seenGeneration = context.generation
      for core in cores.values {
        let state = AttachedCore.State(core.log)
        if state != core.seen {
          changed.append((core, state))
        } else if isForeign, core.replicator.mayLackNews {
          touch(core)
        }
      }
    }
    defer { flush() }
    guard !changed.isEmpty else { return }
    if let own = changed.first(where: { $0.core.log.isWritable }) { try own.core.log.context.makeDurable() }
    for (core, state) in changed.sorted(by: { $0.core.log.id.rawValue < $1.core.log.id.rawValue }) {
      core.seen = state
      core.replicator.logChanged()
      touch(core)
    }
  }

  // MARK: Time

  /// When to call ``expire(at:)`` next, in milliseconds of the clock that streams use.
  public var nextDeadline: UInt64? {
    var earliest = nextIdleCheck
    for core in cores.values {
      if let deadline = core.replicator.nextDeadline { earliest = min(earliest ?? deadline, deadline) }
    }
    for stream in streams {
      if let deadline = stream.nextDeadline { earliest = min(earliest ?? deadline, deadline) }
    }
    return earliest
  }

  /// Runs everything that is due at `now`.
  public func expire(at now: UInt64) {
    tell(now)
    for core in sorted(cores.values) {
      guard let deadline = core.replicator.nextDeadline, deadline <= now else { continue }
      core.replicator.expire(at: now)
      touch(core)
    }
    for stream in streams { stream.expire(at: now) }
    if let time = nextIdleCheck, time <= now { checkIdle() }
    flush()
  }

  func tell(_ now: UInt64) { self.now = max(self.now, now) }

  /// Schedules a check for logs that are no longer needed, unless one is already scheduled.
  func scheduleIdleCheck() {
    if nextIdleCheck == nil { nextIdleCheck = now + settings.idleCheckMilliseconds }
  }

  private func checkIdle() {
    nextIdleCheck = nil
    for core in sorted(cores.values) {
      guard core.isIdle else {
        core.idleCheckCount = 0
        continue
      }
      core.idleCheckCount += 1
      if core.idleCheckCount < settings.idleCheckCount {
        scheduleIdleCheck()
        continue
      }
      cores[core.log.discoveryKey] = nil
      core.replicator.close()
      if core.ownsSession { core.log.close() }
    }
  }

  /// Ends the replication and closes all channels. The connections stay open.
  public func close() {
    for stream in streams { stream.close() }
    for core in cores.values {
      core.replicator.close()
      if core.ownsSession { core.log.close() }
    }
    cores = [:]
    touched = []
    nextIdleCheck = nil
  }
}
