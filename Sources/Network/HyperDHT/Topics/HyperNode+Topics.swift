public import ByteCoding
internal import DHTRPC
public import HypercoreCrypto

/// How peers of a topic find each other (docs/reference/formats/hyperdht.md §2.2).
extension HyperNode {
  /// Looks for the peers of a topic, again and again: ``HyperEvent/found(_:topic:)`` names them, and
  /// ``HyperEvent/searched(topic:_:)`` follows each round.
  ///
  /// - Parameter keyPair: the key that others find there, under which this node should serve; nil to look only.
  /// - Returns: false when this node has joined the topic already.
  @discardableResult
  public func join(_ topic: Fixed32, as keyPair: KeyPair? = nil, now: UInt64) -> Bool {
    self.now = max(self.now, now)
    guard topics[topic]?.isClosing ?? true else { return false }
    dropFarewells(topic)
    topics[topic] = Topic(keyPair: keyPair, now: self.now)
    advanceTopics()
    settle()
    return true
  }

  /// Looks no longer, and tells the nodes that name this side. ``HyperEvent/left(topic:)`` follows. Connections stay.
  public func leave(_ topic: Fixed32, now: UInt64) {
    self.now = max(self.now, now)
    guard let left = topics[topic], !left.isClosing else { return }
    topics[topic]?.isClosing = true
    dropRound(topic)
    // An announcement that was under way may have arrived.
    let nodes = Set(left.announced.keys).union(left.round == .announcing ? left.closest : [])
    for node in nodes.sorted(by: { $0.nodeID < $1.nodeID }) {
      topics[topic]?.farewellCount += 1
      askForToken(.lookup, at: node, target: topic, for: .topicToken(topic))
    }
    forgetIfToldAll(topic)
    settle()
  }

  // MARK: Rounds

  /// Looks all topics up again: the network may have changed.
  func lookTopicsUp() {
    for topic in topics.keys where topics[topic]?.round == .resting { topics[topic]?.nextRound = now }
    advanceTopics()
  }

  /// Begins the rounds that are due.
  func advanceTopics() {
    // In an order that does not depend on the process.
    for topic in topics.keys.sorted() {
      guard let state = topics[topic], !state.isClosing, state.nextRound <= now else { continue }
      if state.round != .resting {
        dropRound(topic)
        topicFailed(topic, .timeout)
      } else if isStarting {
        // The round begins when the node knows its address.
        topics[topic]?.nextRound = .max
      } else {
        lookUp(topic)
      }
    }
  }

  private func lookUp(_ topic: Fixed32) {
    guard let state = topics[topic] else { return }
    var options = QueryOptions()
    options.startNodes = state.closest
    owners[dht.query(DHTCommand(.lookup), target: topic, options: options, now: now)] = .topicSearch(topic)
    topics[topic]?.round = .searching
    topics[topic]?.found = []
    topics[topic]?.listing = []
    topics[topic]?.nextRound = now + Topic.longestRound
  }

  /// Takes the peers that one node names.
  func named(_ reply: DHTReply, topic: Fixed32) {
    guard let answer = try? LookupReply(decoding: reply.message.value ?? []), let state = topics[topic] else { return }
    for peer in answer.peers {
      if peer.publicKey == state.keyPair?.publicKey {
        topics[topic]?.listing.append(reply)
      } else if topics[topic]?.found.count ?? 0 < Topic.maximumFoundCount,
        topics[topic]?.found.insert(peer.publicKey).inserted == true
      {
        events.append(.found(peer, topic: topic))
      }
    }
  }

  func topicSearchEnded(_ topic: Fixed32, _ result: Result<DHTQueryResult, DHTError>) {
    guard let state = topics[topic], state.round == .searching else { return }
    switch result {
    case .failure(let error): topicFailed(topic, error)
    case .success(let found) where found.answerCount == 0: topicFailed(topic, .noNodes)
    case .success(let found):
      topics[topic]?.closest = found.closest.map(\.from)
      guard let keyPair = state.keyPair, !found.closest.isEmpty else { return topicRoundEnded(topic) }
      if state.roundCount == 0 { withdraw(state.listing, except: found.closest, topic, keyPair) }
      let record = PeerRecord(publicKey: keyPair.publicKey, relayAddresses: relayAddresses(of: keyPair.publicKey))
      let task = dht.commit(DHTCommand(.announce), target: topic, to: found.closest, now: now) { reply in
        reply.signable(topic)?.message(peer: record, keyPair: keyPair).encoded()
      }
      owners[task] = .topicAnnouncement(topic)
      topics[topic]?.round = .announcing
    }
  }

  /// Takes back what an earlier run has left at nodes that are not among the closest any more.
  private func withdraw(_ listing: [DHTReply], except closest: [DHTReply], _ topic: Fixed32, _ keyPair: KeyPair) {
    let places = Set(closest.map(\.from))
    let stale = listing.filter { !places.contains($0.from) }
    guard !stale.isEmpty else { return }
    dht.commit(DHTCommand(.unannounce), target: topic, to: stale, now: now) { reply in
      reply.signable(topic)?.farewell(of: keyPair).encoded()
    }
  }

  func topicAnnouncementEnded(_ topic: Fixed32, _ result: Result<[DHTReply], DHTError>) {
    guard topics[topic]?.round == .announcing else { return }
    switch result {
    case .failure(let error): topicFailed(topic, error)
    case .success(let replies):
      for reply in replies { topics[topic]?.announced[reply.from] = now }
      topicRoundEnded(topic)
    }
  }

  private func topicRoundEnded(_ topic: Fixed32) {
    guard var state = topics[topic] else { return }
    state.round = .resting
    state.roundCount += 1
    state.failureCount = 0
    state.nextRound = now + state.wait(using: &generator)
    state.announced = state.announced.filter { now - $0.value < Topic.longestLife }
    topics[topic] = state
    events.append(.searched(topic: topic, .success(state.found.count)))
  }

  private func topicFailed(_ topic: Fixed32, _ error: DHTError) {
    guard var state = topics[topic] else { return }
    state.round = .resting
    state.nextRound = now + Self.retryWait(afterFailures: state.failureCount)
    state.failureCount += 1
    topics[topic] = state
    events.append(.searched(topic: topic, .failure(error)))
  }

  private func dropRound(_ topic: Fixed32) {
    drop { owner in
      switch owner {
      case .topicSearch(topic), .topicAnnouncement(topic): true
      default: false
      }
    }
  }

  // MARK: Farewell

  private func dropFarewells(_ topic: Fixed32) {
    drop { owner in
      switch owner {
      case .topicToken(topic), .topicFarewell(topic): true
      default: false
      }
    }
  }

  func topicTokenCame(_ topic: Fixed32, _ result: Result<DHTReply, DHTError>) {
    guard let keyPair = topics[topic]?.keyPair,
      takeBack(keyPair, target: topic, result, for: .topicFarewell(topic))
    else { return topicFarewellEnded(topic) }
  }

  func topicFarewellEnded(_ topic: Fixed32) {
    topics[topic]?.farewellCount -= 1
    forgetIfToldAll(topic)
  }

  private func forgetIfToldAll(_ topic: Fixed32) {
    guard let state = topics[topic], state.isClosing, state.farewellCount == 0 else { return }
    topics[topic] = nil
    events.append(.left(topic: topic))
  }
}
