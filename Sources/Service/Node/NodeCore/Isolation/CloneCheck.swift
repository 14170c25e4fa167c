import Autobase
import ByteCoding
import Corestore
import Hypercore
package import HypercoreCrypto

/// Lets only one run of a member take part, when its disk was cloned (docs/internals/adr/0050-clones-and-restored-clusters.md).
///
/// When a member connects that was just heard of in another ``NodeRun/place``, a node isolates the new run and
/// broadcasts a ``Notice`` about it. The other run, if it is alive, returns the notice with a signed objection. Only
/// such a signature stops a node.
package final class CloneCheck {
  struct Notice: Hashable {
    let server: Fixed32
    let run: UInt64
    var objection: Objection?

    fileprivate var signable: [UInt8] {
      Writer.bytes { writer in
        writer.fixed32(namespace("hypertools/objection", 0))
        for number in [run, objection?.run ?? 0, objection?.seniority ?? 0] as [UInt64] { writer.uint64(number) }
      }
    }
  }

  struct Objection: Hashable {
    let run: UInt64
    /// For how many milliseconds the objecting run has had peers without a break.
    let seniority: UInt64
    var signature: [UInt8] = []
  }

  let run: NodeRun
  private(set) var isRefused = false
  private let onRefusal: () -> Void
  private let keyPair: KeyPair
  private let node: RegistryNode
  private let startTime: UInt64
  private unowned let exchange: CardExchange
  /// The notices that were passed on lately, and when to forget them.
  private var seen: (notices: Set<Notice>, end: UInt64) = ([], 0)
  /// The ids of the last runs to which this run has objected.
  private var opposed: [UInt64] = []

  /// How often a notice may be forwarded. Over slow links, it can come back after it was dropped from `seen`.
  private static let maximumHopCount: UInt64 = 8
  private static let maximumSeenCount = 1_024

  package init(
    _ run: NodeRun, _ keyPair: KeyPair, _ node: RegistryNode, _ exchange: CardExchange, now: UInt64,
    onRefusal: @escaping () -> Void
  ) {
    (self.run, self.keyPair, self.exchange, startTime, self.onRefusal) = (run, keyPair, exchange, now, onRefusal)
    self.node = node
  }

  // MARK: Runs of peers

  /// Whether the peer may be a clone: it is a member that may still be running in another place.
  func suspects(_ peer: CardPeer, now: UInt64) -> Bool {
    if isRefused { return true }
    guard let place = peer.greeting?.run?.place else { return false }
    let settings = exchange.settings
    let isConnected = rivals(of: peer).contains { now < $0.heardTime + settings.silenceMilliseconds }
    return exchange.table.entries.contains { writer, entry in
      guard entry.card.server == peer.remotePublicKey, isConnected || entry.card.capabilities?.place ?? place != place
      else {
        return false
      }
      // A node that has only just started has yet to hear who is up.
      let end = entry.heardTime.map { $0 + settings.silenceMilliseconds } ?? startTime + settings.renewalMilliseconds
      let isGone = now >= end || entry.lossTime != nil && exchange.presenceByCards(of: writer, now: now) == .silent
      return (isConnected || !isGone) && exchange.members().contains(writer)
    }
  }

  private func rivals(of peer: CardPeer) -> [CardPeer] {
    guard let place = peer.greeting?.run?.place else { return [] }
    return exchange.peers.filter {
      $0.remotePublicKey == peer.remotePublicKey && $0.greeting?.run?.place ?? place != place
    }
  }

  func accepted(_ peer: CardPeer, now: UInt64) {
    // Disconnect silent runs of the same member, so that one that was only paused is checked when it resumes.
    for rival in rivals(of: peer) where now >= rival.heardTime + exchange.settings.silenceMilliseconds {
      rival.disconnect()
    }
    announce(now: now)
  }

  /// Asks for objections to an isolated peer, or lets it connect anew if the other run is gone.
  func review(_ peer: CardPeer, now: UInt64) {
    guard suspects(peer, now: now) else { return peer.disconnect() }
    guard let server = peer.remotePublicKey, let run = peer.greeting?.run else { return }
    let length = member(at: peer).flatMap { try? node.store.get(key: $0, isReadOnly: true).length } ?? 0
    peer.send(.heldBack) { $0.uint(length) }
    spread(Notice(server: server, run: run.id), now: now)
  }

  private func member(at peer: CardPeer) -> Fixed32? {
    exchange.members().first { exchange.table[$0]?.card.server == peer.remotePublicKey }
  }

  // MARK: Notices

  /// Asks for objections to this run, which finds a clone that other peers have accepted.
  func announce(now: UInt64) {
    let notice = Notice(server: keyPair.publicKey, run: run.id)
    seen.notices.remove(notice)
    spread(notice, now: now)
  }

  func received(_ payload: ArraySlice<UInt8>, from source: CardPeer, now: UInt64) {
    var reader = Reader(payload.span.bytes)
    guard let hopCount = try? reader.uint(), let notice: Notice = try? reader.value(), !isRefused else { return }
    let isOwn = notice.server == keyPair.publicKey
    if let objection = notice.objection {
      guard verifySignature(objection.signature, of: notice.signable, publicKey: notice.server) else { return }
      if isOwn, notice.run == run.id { return weigh(objection, now) }
    }
    guard source.isolation == nil else { return }
    if !isOwn {
      spread(notice, hopCount: min(hopCount, Self.maximumHopCount), except: source, now: now)
    } else if notice.objection == nil, notice.run != run.id, isNew(notice, now), exchange.isMember {
      object(to: notice.run, now)
    }
  }

  private func isNew(_ notice: Notice, _ now: UInt64) -> Bool {
    if now >= seen.end { seen = ([], now + exchange.settings.renewalMilliseconds / 2) }
    return seen.notices.count < Self.maximumSeenCount && seen.notices.insert(notice).inserted
  }

  private func spread(_ notice: Notice, hopCount: UInt64 = maximumHopCount, except source: CardPeer? = nil, now: UInt64)
  {
    guard hopCount > 0, isNew(notice, now) else { return }
    let refused = exchange.isolated.filter {
      notice.objection != nil && $0.remotePublicKey == notice.server && $0.greeting?.run?.id == notice.run
    }
    for peer in refused {
      let name = KeyIdentifier.encode(notice.server)
      peer.report(.clone, "a second node with the keys of \(name) to stop: it is a clone, and was refused")
    }
    for peer in exchange.peers + refused where peer !== source && peer.greeting != nil {
      peer.send(.run) { writer in
        writer.uint(hopCount - 1)
        writer.value(notice)
      }
    }
  }

  // MARK: This run

  /// Begins recovery if a member that isolates this node has more of this node's log. An isolated node gets no logs, so
  /// an older copy of the disk would not notice that the end of its log is missing, and would keep writing.
  func heldBack(by peer: CardPeer, withLength length: UInt64) {
    let isShort = try? node.base.reading { node.base.local?.length ?? .max < length }
    // If the store fails, the peer repeats its message in a second.
    guard isShort == true, member(at: peer) != nil, (try? node.recoverFromOlderDisk()) == true else { return }
    exchange.onNotice(RegistryNode.olderDiskNotice, "recovering")
  }

  private func seniority(_ now: UInt64) -> UInt64 { now - min(now, exchange.listeningSince ?? now) }

  private func object(to other: UInt64, _ now: UInt64) {
    opposed = opposed.suffix(15) + [other]
    var notice = Notice(
      server: keyPair.publicKey, run: other, objection: Objection(run: run.id, seniority: seniority(now)))
    let signature = keyPair.sign(notice.signable)
    notice.objection?.signature = signature
    spread(notice, now: now)
  }

  /// Decides whether an objection stops this run. Different peers may have accepted different runs. Then the run that
  /// has had peers for much longer stays, or else the older one.
  private func weigh(_ objection: Objection, _ now: UInt64) {
    let lead = Int64(clamping: seniority(now)) - Int64(clamping: objection.seniority)
    let (margin, hasObjected) = (Int64(exchange.settings.silenceMilliseconds), opposed.contains(objection.run))
    if lead > margin || lead >= -margin && hasObjected && run.id < objection.run {
      if !hasObjected { object(to: objection.run, now) }
      return
    }
    isRefused = true
    onRefusal()
    for peer in exchange.peers { peer.disconnect() }
  }
}

extension CloneCheck.Notice: CompactCodable {
  func encode(into writer: inout Writer) {
    writer.fixed32(server)
    writer.uint64(run)
    writer.bool(objection != nil)
    guard let objection else { return }
    writer.uint64(objection.run)
    writer.uint64(objection.seniority)
    writer.raw(objection.signature)
  }

  init(from reader: inout Reader) throws(DecodingError) {
    (server, run) = (try reader.fixed32(), try reader.uint64())
    guard try reader.bool() else { return }
    objection = .init(run: try reader.uint64(), seniority: try reader.uint64(), signature: try reader.fixed64())
  }
}
