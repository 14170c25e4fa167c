package import ByteCoding
package import Transport

/// The attempts of a run that is not live to connect to its peers, and to get back those that it has lost.
///
/// The peer that answers first may be the one with the least to offer, so the run does not end before the others have
/// had their first chance. Announcements in a DHT outlive their peers, though, so a run that has what it needs gives
/// those only a moment. Later attempts hold up only a run that lacks something.
package struct Dials {
  private var peers: [DialledPeer] = []
  /// The logs whose peers are searched for again while a peer is missed.
  let searched: [Fixed32]
  private var firstConnection: UInt64?
  /// Of the last attempt before that.
  private var dialTime: UInt64 = 0
  private(set) var lastError: TransportError?

  /// Anybody can announce any number of keys.
  private static let peerLimit = 256

  /// What a run can still gain from another peer.
  enum Need {
    case blocks
    /// A peer has sent all that it has, but another one may have a longer log.
    case newerHead
    case nothing
  }

  /// How long to wait for a peer that the user did not name. Where the first one was far away, others may be, too.
  func patienceMilliseconds(for need: Need) -> UInt64 {
    switch need {
    case .blocks: .max
    case .newerHead: max(1_000, 2 * (max(firstConnection ?? 0, dialTime) - dialTime))
    case .nothing: 0
    }
  }

  package init(named: [PeerAddress] = [], found: [PeerAddress] = [], searched: [Fixed32] = []) {
    self.searched = searched
    for address in named + found where self[address] == nil {
      peers.append(DialledPeer(address, isNamed: named.contains(address)))
    }
  }

  subscript(address: PeerAddress) -> DialledPeer? { peers.first { $0.address == address } }

  package var addresses: [PeerAddress] { peers.map(\.address) }

  /// The dials for the next part of a download, which remember the peers that are worth waiting for.
  package var continued: Dials {
    var next = Dials(searched: searched)
    next.peers = peers.filter { $0.state != .givenUp }
    for index in next.peers.indices { next.peers[index].state = .due(at: 0) }
    return next
  }

  /// Whether any peer was connected when the run ended.
  package var hasConnection: Bool { peers.contains { $0.state == .connected } }

  // MARK: Events

  /// The peers to dial now.
  mutating func takeDue(at now: UInt64) -> [PeerAddress] {
    var due: [PeerAddress] = []
    for index in peers.indices {
      guard case .due(let time) = peers[index].state, time <= now else { continue }
      peers[index].state = .dialling
      if firstConnection == nil { dialTime = now }
      due.append(peers[index].address)
    }
    return due
  }

  /// Takes a peer that a later search has named.
  mutating func found(_ key: Fixed32) {
    peers.removeAll { $0.address.publicKey == key && $0.state == .givenUp && !$0.isNamed }
    guard peers.count < Self.peerLimit, !peers.contains(where: { $0.address.publicKey == key }) else { return }
    var peer = DialledPeer(PeerAddress(publicKey: key, address: .dht), isNamed: false)
    peer.isFirst = false
    peers.append(peer)
  }

  mutating func connected(_ address: PeerAddress, at now: UInt64) {
    firstConnection = firstConnection ?? now
    change(address) { $0.connected() }
  }

  mutating func failed(_ address: PeerAddress, _ error: TransportError, at now: UInt64) {
    lastError = error
    change(address) { $0.failed(error, at: now) }
  }

  mutating func lost(_ address: PeerAddress, _ reason: TransportError, lastGain: UInt64, at now: UInt64) {
    lastError = reason
    change(address) { $0.lost(reason, lastGain: lastGain, at: now) }
  }

  /// Notes that a peer has opened or rejected a log.
  mutating func answered(_ key: Fixed32?, _ standing: DialledPeer.Standing) {
    change(connectedAs: key) { $0.standing = max($0.standing, standing) }
  }

  /// Notes that a connected peer is of no more use: it says nothing, or has finished.
  mutating func giveUp(_ key: Fixed32?) { change(connectedAs: key) { $0.state = .givenUp } }

  private mutating func change(_ address: PeerAddress, _ body: (inout DialledPeer) -> Void) {
    guard let index = peers.firstIndex(where: { $0.address == address && $0.state != .givenUp }) else { return }
    body(&peers[index])
  }

  private mutating func change(connectedAs key: Fixed32?, _ body: (inout DialledPeer) -> Void) {
    for peer in peers where peer.address.publicKey == key && peer.state == .connected { change(peer.address, body) }
  }

  // MARK: Waiting

  /// The peers whose first attempt has not ended.
  var pending: [DialledPeer] { peers.filter { $0.isFirst && $0.isSought } }

  /// Whether the run waits for a first attempt.
  func isAwaited(for need: @autoclosure () -> Need, at now: UInt64) -> Bool {
    let pending = pending
    guard !pending.isEmpty else { return false }
    guard let firstConnection, !pending.contains(where: \.isNamed) else { return true }
    return now - min(now, firstConnection) < patienceMilliseconds(for: need())
  }

  /// Whether a connected peer gets only a moment to answer, once others have.
  func isOptional(_ key: Fixed32?) -> Bool {
    peers.contains { $0.address.publicKey == key && !($0.isNamed && $0.isFirst) }
  }

  /// A peer for which a run that lacks something should wait: one that had the logs, or any while none has had them.
  var missed: DialledPeer? {
    let sharing = peers.filter { $0.standing == .sharing }
    return (sharing.isEmpty ? peers : sharing).first { $0.isSought && !$0.isFirst }
  }

  /// What the run waits for, in a few words.
  var remark: String? {
    if let peer = missed, let error = peer.failure ?? peer.loss?.reason { return "reconnecting: \(error)" }
    return firstConnection == nil && !pending.isEmpty ? "connects" : nil
  }

  /// The story of a peer that is missed, or else of one that has come back without bringing anything.
  func story(since lastGain: UInt64) -> String? {
    (missed ?? peers.first { $0.state == .connected && $0.loss?.time ?? 0 >= lastGain })?.story
  }

  /// The last error, unless a peer has answered.
  var failure: TransportError? { peers.allSatisfy { $0.standing <= .reached } ? lastError : nil }
}
