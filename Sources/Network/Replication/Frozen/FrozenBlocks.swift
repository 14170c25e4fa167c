import ByteCoding
import Hypercore
import HypercoreCrypto
import Protomux

/// Exchanges the blocks of a log that is frozen because its writer signed two histories.
///
/// A frozen log takes no new head, and its ordinary channels are closed. But nodes may have the head of one history
/// and lack its last blocks, and other logs refer to these blocks. So a node that has frozen a log opens another
/// channel on the same connection: protocol `hypertools/frozen`, id = discovery key of the log, handshake
/// ``FrozenHandshake``. There, both sides ask for single blocks, and check them against the head that they have. Proofs
/// of the other history fail, and the peer that sent them is asked no more. A new node, which has no head yet, takes
/// over that of the first peer: it needs the log of the node that founded its base, whatever happened to that log later.
/// Programs that do not know the protocol reject the channel.
///
/// The state of one log. ``CoreReplicator/flush()`` calls it.
struct FrozenBlocks {
  static let protocolName = "hypertools/frozen"
  /// The most requests that wait for an answer of one peer.
  static let window = 16
  /// When peers are asked again for blocks that they did not have.
  static let retryMilliseconds: UInt64 = 10_000

  var peers: [FrozenPeer] = []
  /// Answers that have arrived and are not checked yet.
  var arrived: [(peer: FrozenPeer, proof: Proof)] = []
  /// Blocks that peers were asked for.
  var inFlight: Set<UInt64> = []

  /// When to ask again.
  var nextDeadline: UInt64? { peers.lazy.compactMap(\.retryTime).min() }
}

extension CoreReplicator {
  /// Identifies the channels for the blocks of this log while it is frozen.
  var frozenPairKey: PairKey { PairKey(FrozenBlocks.protocolName, log.discoveryKey.bytes) }

  /// Opens the channel for blocks of a frozen log, also in answer to the other side's OPEN.
  ///
  /// - Throws: an error of the muxer if it cannot open the channel.
  func openFrozen(
    on carrier: any MuxCarrier, role: StreamRole, handshakeHash: [UInt8]
  ) throws(ProtomuxError) -> FrozenPeer {
    look()
    func capability(_ role: StreamRole) -> Fixed32 {
      SharedCapability.make(role, secret: log.key, handshakeHash: handshakeHash)
    }
    let channel = try carrier.mux.open(
      frozenPairKey, handshake: FrozenHandshake(capability: capability(role), length: log.length).encoded())
    let peer = FrozenPeer(self, carrier: carrier, channel: channel, expectedCapability: capability(role.opposite))
    frozen.peers.append(peer)
    carrier.setNeedsFlush()
    return peer
  }

  func didClose(_ peer: FrozenPeer) {
    frozen.peers.removeAll { $0 === peer }
    frozen.inFlight.subtract(peer.askedBlocks)
  }

  /// Checks the answers that have arrived, and stores what they prove.
  func storeFrozen() {
    guard !frozen.arrived.isEmpty else { return }
    guard !log.context.isWrittenByOthers else {
      storeFailure = (
        "another process is writing to it", sharedTime(notBefore: now + 1, every: settings.turnMilliseconds)
      )
      return
    }
    let arrived = frozen.arrived
    frozen.arrived = []
    frozen.inFlight.subtract(arrived.compactMap(\.proof.block?.index))
    do {
      try log.context.write(durability: .relaxed) {
        try verifier.refresh()
        for (peer, proof) in arrived {
          do { try take(proof) } catch is MerkleError { peer.hasOtherHistory = true }
        }
        try verifier.store()
      }
      didChange = true
    } catch {
      verifier.forget()
      storeFailed(error)
    }
  }

  private func take(_ proof: Proof) throws {
    if let block = proof.block {
      let outcome = try verifier.add(block: block.index, block.value[...], siblings: block.nodes[...])
      if outcome == .proven { traffic.received(block.value.count) }
    } else if log.length == 0, try log.apply(proof) {
      try verifier.refresh()
    }
  }

  /// Answers requests for blocks of the frozen log, and sends new ones. Call it inside a read transaction.
  func exchangeFrozen() throws {
    guard !frozen.peers.isEmpty else { return }
    let server = try BlockServer(log)
    for peer in frozen.peers where peer.isOpen {
      try peer.serve(server)
      try ask(peer)
    }
  }

  private func ask(_ peer: FrozenPeer) throws {
    guard storeFailure == nil else { return }
    peer.retry(at: now)
    if state.length == 0 {
      if wantsHead, peer.length > 0, peer.asked.isEmpty, peer.cursor == 0 { peer.askForHead(fork: state.fork) }
      return peer.rest(at: now)
    }
    while let index = try nextMissing(peer) {
      guard peer.asked.count < FrozenBlocks.window else { return }
      frozen.inFlight.insert(index)
      peer.ask(for: index, levels: try log.missingNodes(block: index), fork: state.fork)
    }
    if peer.asked.isEmpty { peer.rest(at: now) }
  }

  /// The first wanted block that is neither stored nor requested, and that the peer was not asked for.
  private func nextMissing(_ peer: FrozenPeer) throws -> UInt64? {
    guard !peer.hasOtherHistory else { return nil }
    for range in policyRanges {
      var index = max(range.lowerBound, peer.cursor, local.contiguous)
      let end = min(range.upperBound, peer.length)
      while index < end {
        if try !frozen.inFlight.contains(index) && !local.contains(index) { return index }
        index += 1
      }
    }
    return nil
  }
}
