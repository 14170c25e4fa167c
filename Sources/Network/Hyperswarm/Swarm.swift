package import ByteCoding

/// # Hyperswarm
///
/// Decides which peers a node dials and when, and keeps one connection with each, whichever side has dialled. The program
/// names some peers; searches for topics (`HyperNode.join`) find the others. A swarm has no sockets and no clock.
///
/// ```
/// a search names a peer          swarm.found(key, now: now)
/// a peer has proved its key      if swarm.admits(connection, with: key, now: now) { … }
/// that connection ends           swarm.closed(connection, with: key, because: reason, now: now)
/// an attempt fails               swarm.failed(key, because: reason, now: now)
/// at swarm.nextDeadline          for key in swarm.advance(to: now) { dial it }
/// ```
///
/// Times are in milliseconds. Source: docs/reference/formats/hyperdht.md §10.
package final class Swarm<Connection: SwarmConnection> {
  package typealias Peer = SwarmPeer<Connection>

  /// The named peers in their order, then those that were found.
  package internal(set) var peers: [Peer] = []
  /// Called when a connection with one of them was made, has ended, or has failed.
  package var onChange: ((Peer) -> Void)?

  let ownKey: Fixed32
  let namedWait: ((_ failureCount: Int) -> ClosedRange<UInt64>)?
  var generator: any RandomNumberGenerator
  private(set) var isRunning = false
  /// The newest connection of each key that is not a peer's, in case a search finds it later. Callers may have many
  /// connections with one key, so none of them is a duplicate.
  var strangers: [Fixed32: (connection: Connection, since: UInt64)] = [:]

  /// Makes a swarm that dials no peer before ``start(now:)``.
  ///
  /// - Parameters:
  ///   - named: peers that are never given up. The own key and repeated ones are ignored.
  ///   - namedWait: the wait before an attempt to reach one of them, instead of that of ``PeerRank``.
  package init(
    ownKey: Fixed32, named: [Fixed32] = [], generator: any RandomNumberGenerator,
    namedWait: ((_ failureCount: Int) -> ClosedRange<UInt64>)? = nil
  ) {
    self.ownKey = ownKey
    self.generator = generator
    self.namedWait = namedWait
    var seen: Set = [ownKey]
    peers = named.filter { seen.insert($0).inserted }.map { Peer($0, isNamed: true) }
  }

  package func peer(_ key: Fixed32) -> Peer? { peers.first { $0.key == key } }

  package func start(now: UInt64) {
    isRunning = true
    for peer in peers where peer.connection == nil { schedule(peer, from: now, because: nil) }
  }

  /// Dials no more. The program closes the connections.
  package func stop() {
    isRunning = false
    for peer in peers { (peer.state, peer.spare) = (.idle, nil) }
  }

  /// Takes a peer that a search has named.
  package func found(_ key: Fixed32, now: UInt64) {
    guard isRunning, key != ownKey else { return }
    if let known = peer(key) { return known.lastSeen = now }
    guard makeRoom() else { return }
    let peer = Peer(key, isNamed: false)
    peer.lastSeen = now
    peers.append(peer)
    if let (connection, since) = strangers.removeValue(forKey: key) {
      keep(connection, of: peer, since: since)
    } else {
      schedule(peer, from: now, because: nil)
    }
  }

  /// Dials a peer that was found no more, even if searches name it again.
  package func ban(_ key: Fixed32) {
    guard let peer = peer(key), !peer.rank.isNamed else { return }
    peer.rank.isBanned = true
    peer.state = .idle
  }

  /// Whether another peer fits, if need be in the place of a banned one.
  private func makeRoom() -> Bool {
    if peers.count(where: { !$0.rank.isNamed }) < SwarmLimits.foundCount { return true }
    guard let index = peers.firstIndex(where: \.rank.isBanned) else { return false }
    peers.remove(at: index)
    return true
  }

  /// When to call ``advance(to:)``; nil while nothing waits.
  package var nextDeadline: UInt64? {
    let turn = nextTurn
    return peers.compactMap { $0.spare?.deadline ?? dialTime(of: $0, turn: turn) }.min()
  }

  /// Does everything that is due.
  ///
  /// - Returns: the peers to dial now.
  package func advance(to now: UInt64) -> [Fixed32] {
    for peer in peers where peer.spare?.deadline ?? .max <= now { settleSpare(of: peer, now: now) }
    return dial(at: now)
  }
}
