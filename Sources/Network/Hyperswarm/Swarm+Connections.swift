package import ByteCoding

/// Which of two connections with a peer stays. Both sides must choose the same (docs/reference/formats/hyperdht.md §10.2).
extension Swarm {
  /// Decides whether a new connection may stay, and closes it if not. One that it replaces is closed before this returns.
  package func admits(_ new: Connection, with key: Fixed32, now: UInt64) -> Bool {
    guard let peer = peer(key), !peer.rank.isBanned else {
      strangers[key] = (new, now)
      return true
    }
    guard case .connected(let old, let since) = peer.state, !replaces(new, old, of: key, age: now - min(now, since))
    else {
      keep(new, of: peer, since: now)
      return true
    }
    old.probe()
    if new.isOutgoing {
      // A JavaScript peer takes the new one if it has used the old one, which only the peer knows.
      spare(new, of: peer, until: now + SwarmLimits.choicePeriod)
    } else if old.isUsed, old.isUnanswered {
      // Both have dialled at once, or the peer has restarted. Over datagrams, only silence tells the two apart.
      spare(new, of: peer, until: now + SwarmLimits.answerPeriod)
    } else {
      new.closeAsDuplicate()
      return false
    }
    return true
  }

  /// Takes note of the end of a connection that was admitted.
  package func closed(_ connection: Connection, with key: Fixed32, because reason: Connection.Failure, now: UInt64) {
    if strangers[key]?.connection === connection { strangers[key] = nil }
    guard let peer = peer(key) else { return }
    if peer.spare?.connection === connection { peer.spare = nil }
    guard case .connected(let kept, let since) = peer.state, kept === connection else { return }
    if let spare = peer.spare.take() { return keep(spare.connection, of: peer, since: now) }
    if now >= since + SwarmLimits.stablePeriod { peer.rank.failureCount = 0 }
    peer.lastSeen = now
    retry(peer, from: now, because: reason)
  }

  private func replaces(_ new: Connection, _ old: Connection, of key: Fixed32, age: UInt64) -> Bool {
    // A node dials only when it has no connection, so it must have lost the old one.
    if new.isOutgoing == old.isOutgoing || old.isSilent { return true }
    if !new.isOutgoing, old.isUsed, age >= SwarmLimits.crossingPeriod { return true }
    return new.isOutgoing == key.bytes.lexicographicallyPrecedes(ownKey.bytes)
  }

  func keep(_ connection: Connection, of peer: Peer, since time: UInt64) {
    let old = peer.connection
    if old == nil { peer.connectionCount += 1 }
    peer.rank.isProven = true
    peer.state = .connected(connection, since: time)
    old?.closeAsDuplicate()
    onChange?(peer)
  }

  private func spare(_ connection: Connection, of peer: Peer, until deadline: UInt64) {
    let old = peer.spare
    peer.spare = Peer.Spare(connection: connection, deadline: deadline)
    old?.connection.closeAsDuplicate()
  }

  /// The peer has closed neither connection in time. The old one stays if the peer still answers on it.
  func settleSpare(of peer: Peer, now: UInt64) {
    guard let spare = peer.spare.take() else { return }
    if let old = peer.connection, old.isUnanswered, old.silenceMilliseconds >= SwarmLimits.answerPeriod {
      keep(spare.connection, of: peer, since: now)
    } else {
      spare.connection.closeAsDuplicate()
    }
  }
}
