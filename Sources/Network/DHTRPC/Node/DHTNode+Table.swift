import ByteCoding

/// How nodes are added to the table, checked and removed (docs/reference/formats/dht.md §6).
extension DHTNode {
  /// After so many tries without an answer a node counts as down.
  static let sendsToBeDown = 4
  /// Most nodes that are pinged at a time to see whether they make room for a new one.
  static let replacementLimit = 3

  /// A node with a checked id sent something.
  ///
  /// - Parameter isAnswer: whether it answered a request. Anyone can send requests in its name, so what they say about this
  ///   node's address counts only while nothing else is known.
  mutating func heard(
    _ id: Fixed32, at address: DHTAddress, seesUsAt own: DHTAddress, on socket: DHTSocket, isAnswer: Bool
  ) {
    let tick = ticks.number
    let counts = socket == mainSocket && (isAnswer || ownAddress.verdict == .unknown)
    guard let node = table[id] else {
      guard remember(id, at: address), counts else { return }
      table.update(id) { $0.sampled = tick }
      return sample(own)
    }
    let saysMore = counts && (node.sampled.map { tick - $0 >= TickCounters.old } ?? true)
    table.hear(id)
    table.update(id) { [now] in
      ($0.pinged, $0.heard, $0.wasHinted) = (tick, now, false)
      if saysMore { $0.sampled = tick }
    }
    if saysMore { sample(own) }
  }

  /// Puts a node into the table. Returns false when it has no place there, or not yet.
  @discardableResult
  mutating func remember(_ id: Fixed32, at address: DHTAddress) -> Bool {
    guard address.isReachable, settings.accepts(address) else { return false }
    let node = TableNode(address: address, id: id, added: ticks.number, pinged: ticks.number, heard: now)
    if table.add(node) { return true }
    if table[id] == nil { makeRoom(for: node) }
    return false
  }

  /// Pings the node of a full bucket that was not heard for the longest time. If it is silent the new one replaces it.
  private mutating func makeRoom(for new: TableNode) {
    let tick = ticks.number
    let candidates = table.neighbours(of: new.id).filter { $0.pinged != tick }
    guard startup == .ready, runningReplacements < Self.replacementLimit,
      let oldest = candidates.min(by: { ($0.pinged, $0.added) < ($1.pinged, $1.added) }),
      tick - oldest.pinged >= TickCounters.recent || tick - oldest.added <= TickCounters.old
    else { return }
    runningReplacements += 1
    table.update(oldest.id) { $0.pinged = tick }
    ask(.ping, to: oldest.address, purpose: .replacement(oldest.id, by: new.address))
  }

  mutating func replacementEnded(old: Fixed32, new: DHTAddress) {
    runningReplacements -= 1
    if table[old] == nil, startup == .ready { remember(new.nodeID, at: new) }
  }

  /// Pings a node of the table, which must answer to stay there.
  mutating func check(_ node: TableNode, afterHint: Bool = false) {
    let tick = ticks.number
    if afterHint { runningHintChecks += 1 }
    table.update(node.id) { $0.pinged = tick }
    ask(.ping, to: node.address, purpose: .check(node.id, afterHint: afterHint))
  }

  /// Removes a node that did not answer any try of a request, unless it was heard in the meantime.
  mutating func removeSilent(_ request: PendingRequest) {
    guard request.purpose.isAnsweredByLivingNodes, request.sentCount >= Self.sendsToBeDown else { return }
    let id = request.to.nodeID
    if let node = table[id], node.heard <= request.firstSent { table.remove(id) }
  }

  /// Pings the nodes that were not heard for the longest time.
  mutating func checkOldest() {
    let tick = ticks.number
    let oldest = table.newestFirst.reversed()
    guard let first = oldest.first else { return searchNearby(.refresh) }
    let count = tick - first.pinged < TickCounters.recent ? 2 : requests.count > 2 ? 3 : 5
    for node in oldest.prefix(count) where node.pinged != tick { check(node) }
  }
}
