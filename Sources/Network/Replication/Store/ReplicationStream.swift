public import ByteCoding
public import HypercoreCrypto
public import Protomux

/// The replication of a store on one connection. It passes the muxer's events on to the logs and topics.
public final class ReplicationStream {
  private struct Core {
    let peer: CorePeer
    let core: AttachedCore
  }
  private struct Frozen {
    let peer: FrozenPeer
    let core: AttachedCore
  }
  private struct Topic {
    let peer: WakeupPeer
    /// Keeps the topic alive while its channel is open.
    let topic: WakeupTopic
  }

  /// The connection.
  public unowned let carrier: any MuxCarrier
  /// This side's role on the secure stream.
  public let role: StreamRole
  /// 64 bytes that identify the connection.
  public let handshakeHash: [UInt8]
  /// The public key of the other side; nil if unknown.
  public let remotePublicKey: Fixed32?
  /// Whether the connection has ended.
  public private(set) var isClosed = false

  /// Whether ``StoreReplicator/onPeerBeforeCut`` was called for the connection.
  var isReportedBehind = false
  private unowned let store: StoreReplicator
  private var cores: [MuxChannel: Core] = [:]
  private var frozen: [MuxChannel: Frozen] = [:]
  private var topics: [MuxChannel: Topic] = [:]
  /// The open channels by discovery key or topic, so that none is opened twice.
  private var channels: [PairKey: MuxChannel] = [:]
  /// Number of times each channel was reopened after the other side had closed it.
  private var reopenings: [PairKey: Int] = [:]
  private static let maximumReopenings = 16
  private var rejections = Rejections()
  private let pace: Pace

  init(
    _ store: StoreReplicator, carrier: any MuxCarrier, role: StreamRole, handshakeHash: [UInt8],
    remotePublicKey: Fixed32?
  ) {
    self.store = store
    self.carrier = carrier
    self.role = role
    self.handshakeHash = handshakeHash
    self.remotePublicKey = remotePublicKey
    pace = Pace(store.settings.core)
  }

  /// Number of logs whose channel is open on this side, whether the other side has answered or not.
  public var coreCount: Int { cores.count }

  /// The peer of a log on this connection; nil if the log's channel is not open.
  public func peer(of core: CoreReplicator) -> CorePeer? {
    channels[core.pairKey].flatMap { cores[$0]?.peer }
  }

  /// The peer of a topic on this connection; nil if the topic's channel is not open.
  public func peer(of topic: WakeupTopic) -> WakeupPeer? {
    channels[topic.pairKey].flatMap { topics[$0]?.peer }
  }

  /// Whether the other side has yet to accept or reject an offered log, or to send its state.
  public var isAwaitingPeers: Bool { cores.values.contains { !$0.peer.isOpen || !$0.peer.hasSynced } }

  // MARK: Channels

  /// Opens a log's channel unless it is already open.
  func open(_ core: AttachedCore, isAsked: Bool = false) {
    let key = core.replicator.pairKey
    // That this side has closed a channel is reported with the next read, which a quiet peer may never cause.
    if let old = channels[key], cores[old]?.peer.isClosed == true, !core.replicator.state.isFrozen {
      channelClosed(old, isRemote: false, now: 0)
    }
    guard !isClosed, channels[key] == nil else { return }
    guard !store.withholds(core.log, self, isAsked) else {
      return core.isActive ? rejections.add(key, now: store.now) : store.scheduleIdleCheck()
    }
    // The muxer fails only if it has no ids left. Then no more logs can be offered on this connection.
    guard let peer = try? core.replicator.open(on: carrier, role: role, handshakeHash: handshakeHash) else { return }
    channels[key] = peer.channel
    peer.pace = pace
    cores[peer.channel] = Core(peer: peer, core: core)
    core.idleCheckCount = 0
    store.touch(core)
  }

  /// Opens the channel for blocks of a frozen log unless it is already open.
  private func openFrozen(_ core: AttachedCore) {
    let key = core.replicator.frozenPairKey
    guard !isClosed, channels[key] == nil, !store.withholds(core.log, self, false),
      let peer = try? core.replicator.openFrozen(on: carrier, role: role, handshakeHash: handshakeHash)
    else { return }
    channels[key] = peer.channel
    frozen[peer.channel] = Frozen(peer: peer, core: core)
    core.idleCheckCount = 0
    store.touch(core)
  }

  /// Opens a topic's channel unless it is already open.
  func open(_ topic: WakeupTopic) {
    guard !isClosed, channels[topic.pairKey] == nil else { return }
    guard let peer = try? topic.open(on: carrier, role: role, handshakeHash: handshakeHash) else { return }
    channels[topic.pairKey] = peer.channel
    topics[peer.channel] = Topic(peer: peer, topic: topic)
  }

  /// Answers the other side's OPEN by opening the channel, if it belongs to a stored log or a known topic.
  ///
  /// - Returns: whether the channel is open. If not, the caller must reject it.
  /// - Throws: an error that must end the connection.
  public func answer(_ key: PairKey, now: UInt64) throws(ProtomuxError) -> Bool {
    store.tell(now)
    let isLog = key.protocolName == Replication.protocolName || key.protocolName == Replication.protocolAlias
    let isFrozenLog = key.protocolName == FrozenBlocks.protocolName
    guard isLog || isFrozenLog || key.protocolName == WakeupTopic.protocolName else { return false }
    guard let identifier = Fixed32(key.identifier) else {
      // Like the reference: a peer that identifies a log in another way speaks another protocol.
      if isLog { throw .decoding(.outOfBounds(needed: 32, remaining: key.identifier.count)) }
      return false
    }
    if isLog {
      guard let core = store.find(identifier, for: self) else { return false }
      open(core, isAsked: true)
      return channels[core.replicator.pairKey] != nil
    }
    if isFrozenLog {
      guard let core = store.find(identifier, for: self) else { return false }
      openFrozen(core)
      return channels[key] != nil
    }
    guard let topic = store.topics[identifier] ?? store.onUnknownTopic?(self, identifier) else { return false }
    open(topic)
    return channels[topic.pairKey] != nil
  }

  /// Whether a channel belongs to this object.
  public func owns(_ channel: MuxChannel) -> Bool {
    cores[channel] != nil || topics[channel] != nil || frozen[channel] != nil
  }

  /// Processes an event of a channel. Its effects are complete after the next ``StoreReplicator/flush()``.
  ///
  /// - Throws: an error that must end the connection.
  public func handle(_ event: MuxEvent, now: UInt64) throws(ProtomuxError) {
    switch event {
    case .offered: return
    case .message(let channel, let type, let payload):
      if let known = cores[channel] {
        store.touch(known.core)
        try known.peer.receive(type: type, payload: payload, now: now)
      } else if let known = topics[channel] {
        try known.peer.receive(type: type, payload: payload)
      } else if let known = frozen[channel] {
        store.touch(known.core)
        try known.peer.receive(type: type, payload: payload)
      }
    case .opened(let channel, let handshake):
      if let known = cores[channel] {
        store.touch(known.core)
        try known.peer.opened(handshake: handshake, now: now)
        rejections.remove(known.core.replicator.pairKey)
        store.onPeer?(self, known.core.replicator, .opened)
      } else if let known = topics[channel] {
        try known.peer.opened(handshake: handshake)
      } else if let known = frozen[channel] {
        store.touch(known.core)
        try known.peer.opened(handshake: handshake)
      }
    case .closed(let channel, let isRemote):
      store.tell(now)
      channelClosed(channel, isRemote: isRemote, now: now)
    }
  }

  private func channelClosed(_ channel: MuxChannel, isRemote: Bool, now: UInt64) {
    if let known = topics.removeValue(forKey: channel) {
      channels[known.topic.pairKey] = nil
      known.peer.closed()
    }
    if let known = frozen.removeValue(forKey: channel) {
      channels[known.core.replicator.frozenPairKey] = nil
      known.peer.closed()
      store.scheduleIdleCheck()
    }
    guard let known = cores.removeValue(forKey: channel) else { return }
    let replicator = known.core.replicator
    channels[replicator.pairKey] = nil
    let wasOpen = known.peer.isOpen
    // Both sides may have stopped downloading, and this side may have resumed before it learned that the channel
    // was closed.
    let reopens =
      isRemote && wasOpen && !isClosed && replicator.isDownloading && !known.peer.remote.downloading
      && reopenings[replicator.pairKey, default: 0] < Self.maximumReopenings
    known.peer.closed()
    store.touch(known.core)
    store.scheduleIdleCheck()
    if isRemote, !wasOpen, !isClosed, known.core.isActive { rejections.add(replicator.pairKey, now: now) }
    // To the owner, a channel that is opened anew has the same peer.
    guard !known.peer.hasIgnoredRequests || isClosed || replicator.state.isFrozen else { return }
    store.onPeer?(
      self, replicator, wasOpen ? .closed(contiguousLength: known.peer.have.contiguous) : .rejected)
    if wasOpen || !isRemote, !isClosed, replicator.state.isFrozen { return openFrozen(known.core) }
    guard reopens else { return }
    reopenings[replicator.pairKey, default: 0] += 1
    open(known.core)
  }

  /// When to call ``expire(at:)`` next; nil while nothing is scheduled.
  var nextDeadline: UInt64? { rejections.nextTime }

  /// Offers rejected logs again if they are due and still in use, and reopens the channels on which requests were ignored.
  func expire(at now: UInt64) {
    offer(rejections.takeDue(now))
    for channel in inOrder(cores.filter(\.value.peer.hasIgnoredRequests).keys) {
      guard let known = cores[channel] else { continue }
      open(known.core)
      peer(of: known.core.replicator)?.silenceCount = known.peer.silenceCount + 1
    }
  }

  /// Offers all rejected logs that are still in use again, and resets their delays.
  func offerAgain() { offer(rejections.takeAll()) }

  private func offer(_ keys: [PairKey]) {
    for key in keys {
      let core = Fixed32(key.identifier).flatMap { store.cores[$0] }
      if let core, core.isActive, channels[key] == nil { open(core) } else { rejections.remove(key) }
    }
  }

  /// Sorts channels, so that every run uses the same order.
  private func inOrder(_ channels: some Sequence<MuxChannel>) -> [MuxChannel] {
    channels.sorted { $0.identifier < $1.identifier }
  }

  private var channelsInOrder: [MuxChannel] { inOrder(cores.keys) + inOrder(frozen.keys) + inOrder(topics.keys) }

  /// Continues with work that waited for output. Call this when the carrier accepts output again.
  public func outputTaken() {
    for channel in inOrder(cores.keys) { if let known = cores[channel] { store.touch(known.core) } }
    for channel in inOrder(frozen.keys) { if let known = frozen[channel] { store.touch(known.core) } }
    store.flush()
  }

  /// Whether so many requests are waiting that the caller should stop reading.
  public var isOverloaded: Bool {
    guard !carrier.isWritable else { return false }
    return cores.values.reduce(0) { $0 + $1.peer.queue.count } > store.settings.maximumQueuedRequests
  }

  /// Closes the logs that ``StoreReplicator/withholds`` has come to name.
  package func closeWithheld() {
    for channel in channelsInOrder {
      guard let core = cores[channel]?.core ?? frozen[channel]?.core, store.withholds(core.log, self, false) else {
        continue
      }
      carrier.mux.close(channel)
      channelClosed(channel, isRemote: false, now: store.now)
    }
    carrier.setNeedsFlush()
  }

  /// Closes all channels of this object. The connection stays open.
  public func close() {
    guard !isClosed else { return }
    for channel in channelsInOrder { carrier.mux.close(channel) }
    carrier.setNeedsFlush()
    closed()
  }

  /// Call this when the connection has ended.
  public func closed() {
    guard !isClosed else { return }
    isClosed = true
    for channel in channelsInOrder { channelClosed(channel, isRemote: true, now: 0) }
    store.remove(self)
  }
}
