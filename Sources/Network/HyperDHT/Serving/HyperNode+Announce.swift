public import ByteCoding
public import DHTRPC
public import HypercoreCrypto
internal import UDX

/// How servers make themselves known (docs/reference/formats/hyperdht.md §5.1).
extension HyperNode {
  /// Lets clients reach this node under a key. ``HyperEvent/announced(_:)`` follows when they can find it.
  ///
  /// - Parameter admits: whether a client with this key may connect. One that may not gets no answer at all.
  /// - Returns: false when this node has a server with the key.
  @discardableResult
  public func listen(_ keyPair: KeyPair, now: UInt64, admits: @escaping (_ publicKey: Fixed32) -> Bool) -> Bool {
    self.now = max(self.now, now)
    let server = Server(keyPair: keyPair, admits: admits, now: self.now)
    let target = server.target
    guard servers[target]?.isClosing ?? true else { return false }
    drop { owner in
      switch owner {
      case .farewellToken(target), .farewell(target): true
      default: false
      }
    }
    servers[target] = server
    advanceServers()
    settle()
    return true
  }

  /// Refuses new clients, and tells the nodes that know the server. ``HyperEvent/closed(_:)`` follows. Connections stay.
  public func close(_ publicKey: Fixed32, now: UInt64) {
    self.now = max(self.now, now)
    let target = DHTTarget.of(publicKey)
    guard let server = servers[target], !server.isClosing else { return }
    servers[target]?.isClosing = true
    drop { owner in
      switch owner {
      case .search(target), .announcement(target), .check(target, _): true
      default: false
      }
    }
    for client in waitingClients.values where client.server == publicKey { client.stream.destroy() }
    waitingClients = waitingClients.filter { $0.value.server != publicKey }
    for relay in server.relays { leave(relay.relayAddress, server: target) }
    closeIfToldAll(target)
    settle()
  }

  /// The nodes through which a server can be reached, for a peer that announces it elsewhere: this one first, if others
  /// can reach it.
  public func relayAddresses(of publicKey: Fixed32) -> [DHTAddress] {
    let relays = servers[DHTTarget.of(publicKey)]?.relays.map(\.relayAddress) ?? []
    return Array(((dht.publicAddress.map { [$0] } ?? []) + relays).prefix(PeerRecord.maximumRelayCount))
  }

  /// Whether strangers can reach a server of this node.
  package func reachability(of publicKey: Fixed32) -> Reachability? {
    servers[DHTTarget.of(publicKey)].map { Reachability(of: $0, dht, localHosts: localHosts) }
  }

  // MARK: Rounds

  /// The servers in an order that does not depend on the process.
  private var serverTargets: [Fixed32] { servers.keys.sorted() }

  /// Announces all servers again: the network may have changed.
  func announceServers() {
    for target in serverTargets where servers[target]?.round == .resting { servers[target]?.nextRound = now }
    advanceServers()
  }

  /// Begins the rounds and the checks that are due.
  func advanceServers() {
    for target in serverTargets {
      guard let server = servers[target], !server.isClosing else { continue }
      if server.nextRound <= now {
        if server.round != .resting {
          drop { owner in
            switch owner {
            case .search(target), .announcement(target): true
            default: false
            }
          }
          roundFailed(target, .timeout)
        } else if isStarting {
          // The round begins when the node knows its address.
          servers[target]?.nextRound = .max
        } else {
          search(target)
        }
      }
      if server.nextCheck <= now { check(target) }
    }
  }

  private func search(_ target: Fixed32) {
    guard let server = servers[target] else { return }
    var options = QueryOptions()
    options.startNodes = server.closest
    let task = dht.query(DHTCommand(.findPeer), target: target, options: options, now: now)
    owners[task] = .search(server: target)
    servers[target]?.round = .searching
    servers[target]?.lastRound = now
    servers[target]?.nextRound = now + Server.longestRound
  }

  func searchEnded(_ target: Fixed32, _ result: Result<DHTQueryResult, DHTError>) {
    guard let server = servers[target], server.round == .searching else { return }
    switch result {
    case .failure(let error): roundFailed(target, error)
    case .success(let found) where found.closest.isEmpty && dht.id != nil:
      // This is the only node of the DHT, so every client that asks it finds the server.
      roundEnded(target, relays: [])
    case .success(let found):
      let task = dht.commit(
        DHTCommand(.announce), target: target, to: Array(found.closest.prefix(Server.relayCount)), now: now
      ) { reply in
        // Clients learn the relays from the server itself.
        reply.signable(target)?
          .message(peer: PeerRecord(publicKey: server.keyPair.publicKey), keyPair: server.keyPair).encoded()
      }
      owners[task] = .announcement(server: target)
      servers[target]?.round = .announcing
      servers[target]?.closest = found.closest.map(\.from)
      servers[target]?.samples = found.closest.prefix(NATSamples.wantedCount + 1).reduce(into: NATSamples()) {
        $0.add($1.message.to, from: $1.from)
      }
    }
  }

  func announcementEnded(_ target: Fixed32, _ result: Result<[DHTReply], DHTError>) {
    guard let server = servers[target], server.round == .announcing else { return }
    switch result {
    case .failure(let error): roundFailed(target, error)
    case .success(let replies):
      let relays = replies.sorted { $0.from.nodeID < $1.from.nodeID }
        .map { HolepunchOffer.Relay(relayAddress: $0.from, peerAddress: $0.message.to) }
      roundEnded(target, relays: relays)
    }
  }

  /// Publishes the relays when all of them have answered.
  private func roundEnded(_ target: Fixed32, relays: [HolepunchOffer.Relay]) {
    guard let old = servers[target] else { return }
    servers[target]?.relays = relays
    servers[target]?.formerRelays = old.relays
    servers[target]?.round = .resting
    servers[target]?.isAnnounced = true
    servers[target]?.failureCount = 0
    servers[target]?.nextRound = now + Server.roundInterval
    servers[target]?.nextCheck = relays.isEmpty ? .max : now + Server.checkInterval
    let addresses = relays.map(\.relayAddress)
    for relay in old.relays where !addresses.contains(relay.relayAddress) { leave(relay.relayAddress, server: target) }
    if !old.isAnnounced { events.append(.announced(old.keyPair.publicKey)) }
    servers[target]?.wasLost = false
    // Nodes that lost the key have lost its topics as well, and those have no checks of their own.
    if old.wasLost { lookTopicsUp() }
  }

  private func roundFailed(_ target: Fixed32, _ error: DHTError) {
    guard let server = servers[target] else { return }
    if server.failureCount == 0 { events.append(.notAnnounced(server.keyPair.publicKey, error)) }
    servers[target]?.round = .resting
    servers[target]?.isAnnounced = false
    servers[target]?.relays = []
    servers[target]?.nextCheck = .max
    servers[target]?.nextRound = now + Self.retryWait(afterFailures: server.failureCount)
    servers[target]?.failureCount += 1
  }

  // MARK: Checks

  /// Asks the relays for the server's own key. That keeps the way through a NAT open, and shows whether they still know
  /// the server, and at which address.
  private func check(_ target: Fixed32) {
    servers[target]?.nextCheck = now + Server.checkInterval
    for relay in servers[target]?.relays ?? [] {
      request(
        DHTCommand(.findPeer), to: relay.relayAddress, target: target, for: .check(server: target, relay.relayAddress))
    }
  }

  func checkEnded(_ target: Fixed32, _ address: DHTAddress, _ result: Result<DHTReply, DHTError>) {
    guard let server = servers[target], !server.isClosing,
      let relay = server.relays.first(where: { $0.relayAddress == address })
    else { return }
    if case .success(let reply) = result, reply.message.to == relay.peerAddress,
      let record = try? PeerRecord(decoding: reply.message.value ?? []), record.publicKey == server.keyPair.publicKey
    {
      return
    }
    guard server.round == .resting else { return }
    // The machine is in another network. What strangers can reach there has to be found out anew.
    if case .success(let reply) = result, reply.message.to.host != relay.peerAddress.host, !server.wasLost {
      dht.networkChanged(now: now)
    }
    servers[target]?.wasLost = true
    servers[target]?.nextRound = min(server.nextRound, max(now, (server.lastRound ?? 0) + Server.shortestInterval))
    advanceServers()
  }

  // MARK: Farewell

  /// Takes the announcement at one node back.
  private func leave(_ address: DHTAddress, server target: Fixed32) {
    servers[target]?.farewellCount += 1
    askForToken(.findPeer, at: address, target: target, for: .farewellToken(server: target))
  }

  func farewellTokenCame(_ target: Fixed32, _ result: Result<DHTReply, DHTError>) {
    guard let server = servers[target],
      takeBack(server.keyPair, target: target, result, for: .farewell(server: target))
    else { return farewellEnded(target) }
  }

  func farewellEnded(_ target: Fixed32) {
    servers[target]?.farewellCount -= 1
    closeIfToldAll(target)
  }

  private func closeIfToldAll(_ target: Fixed32) {
    guard let server = servers[target], server.isClosing, server.farewellCount == 0 else { return }
    servers[target] = nil
    events.append(.closed(server.keyPair.publicKey))
  }
}
