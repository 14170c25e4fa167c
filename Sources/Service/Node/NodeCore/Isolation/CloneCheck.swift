import Autobase
import ByteCoding
import Corestore
import Hypercore
package import HypercoreCrypto

/// The check that lets only one run of a member take part when the member's disk was cloned
/// (docs/internals/adr/0050-clones-and-restored-clusters.md).
///
/// When a member connects that was just heard of in another ``NodeRun/place``, a node isolates the new run and
/// broadcasts a ``Notice`` about that run. The other run, if it is alive, returns the notice with a signed objection. Only
/// such a signature stops a node.
package final class CloneCheck {
  /// A question to the whole cluster: does any other run with this server key object to this run? With an objection, the
  /// notice is the answer.
  struct Notice: Hashable {
    let server: Fixed32
    /// The id of the run in question.
    let run: UInt64
    var objection: Objection?

    /// The bytes that the objecting run signs.
    fileprivate var signable: [UInt8] {
      Writer.bytes { writer in
        writer.fixed32(namespace("hypertools/objection", 0))
        writer.uint64(run)
        writer.uint64(objection?.run ?? 0)
        writer.uint64(objection?.seniority ?? 0)
      }
    }
  }

  /// The proof that another run with the same keys is alive.
  struct Objection: Hashable {
    /// The id of the objecting run.
    let run: UInt64
    /// The number of milliseconds for which the objecting run has had peers without a break.
    let seniority: UInt64
    var signature: [UInt8] = []
  }

  let run: NodeRun
  /// Whether an objection has stopped this run. A refusal is never taken back.
  private(set) var isRefused = false
  private let onRefusal: () -> Void
  private let keyPair: KeyPair
  private let node: RegistryNode
  private let startTime: UInt64
  private unowned let exchange: CardExchange
  /// The notices that were handled lately, so that none is handled twice.
  private var seenNotices: Set<Notice> = []
  /// The time at which `seenNotices` is emptied.
  private var forgetTime: UInt64 = 0
  /// The ids of the last runs to which this run has objected.
  private var opposedRuns: [UInt64] = []

  /// How often a notice may be forwarded. Over slow links, a notice can come back after `seenNotices` was emptied.
  private static let maximumHopCount: UInt64 = 8
  private static let maximumSeenCount = 1_024
  private static let maximumOpposedCount = 16

  package init(
    _ run: NodeRun, _ keyPair: KeyPair, _ node: RegistryNode, _ exchange: CardExchange, now: UInt64,
    onRefusal: @escaping () -> Void
  ) {
    self.run = run
    self.keyPair = keyPair
    self.exchange = exchange
    self.onRefusal = onRefusal
    startTime = now
    self.node = node
  }

  // MARK: Runs of peers

  /// Whether a peer must be isolated. That holds for a possible clone: a member that may still be running in another place.
  /// A refused run isolates every peer.
  func suspects(_ peer: CardPeer, now: UInt64) -> Bool {
    if isRefused { return true }
    guard let place = peer.greeting?.run?.place else { return false }
    let settings = exchange.settings
    let isRivalConnected = rivals(of: peer).contains { now < $0.heardTime + settings.silenceMilliseconds }

    return exchange.table.entries.contains { writer, record in
      let heartbeat = record.card
      guard heartbeat.server == peer.remotePublicKey else { return false }
      let wasInOtherPlace = (heartbeat.capabilities?.place ?? place) != place
      guard isRivalConnected || wasInOtherPlace else { return false }

      // A node that has only just started has yet to hear who is up, and waits for one renewal of the heartbeats.
      let silenceTime =
        record.heardTime.map { $0 + settings.silenceMilliseconds } ?? (startTime + settings.renewalMilliseconds)
      let hasLostConnection = record.lossTime != nil
      let isGone =
        now >= silenceTime || (hasLostConnection && exchange.presenceByCards(of: writer, now: now) == .silent)
      let mayRunElsewhere = isRivalConnected || !isGone
      return mayRunElsewhere && exchange.members().contains(writer)
    }
  }

  /// The accepted peers that have the same key as `peer`, but run in another place.
  private func rivals(of peer: CardPeer) -> [CardPeer] {
    guard let place = peer.greeting?.run?.place else { return [] }
    return exchange.peers.filter { other in
      guard other.remotePublicKey == peer.remotePublicKey, let otherPlace = other.greeting?.run?.place else {
        return false
      }
      return otherPlace != place
    }
  }

  /// Reacts to a peer that was let in without isolation.
  func accepted(_ peer: CardPeer, now: UInt64) {
    // Disconnect silent runs of the same member, so that a run that was only paused is checked when it resumes.
    for rival in rivals(of: peer) {
      let isSilent = now >= rival.heardTime + exchange.settings.silenceMilliseconds
      if isSilent { rival.disconnect() }
    }
    announce(now: now)
  }

  /// Asks for objections to an isolated peer, or lets the peer connect anew if the other run is gone.
  func review(_ peer: CardPeer, now: UInt64) {
    guard suspects(peer, now: now) else {
      peer.disconnect()
      return
    }
    guard let server = peer.remotePublicKey, let run = peer.greeting?.run else { return }
    // If the member's log cannot be opened, the peer hears 0, which claims nothing. The next review tries again.
    let storedLength = member(at: peer).flatMap { try? node.store.get(key: $0, isReadOnly: true).length } ?? 0
    peer.send(.heldBack) { $0.uint(storedLength) }
    spread(Notice(server: server, run: run.id), now: now)
  }

  /// The member whose heartbeat names the key of a peer as its server key.
  private func member(at peer: CardPeer) -> Fixed32? {
    exchange.members().first { exchange.table[$0]?.card.server == peer.remotePublicKey }
  }

  // MARK: Notices

  /// Asks for objections to this run. The question finds a clone that other peers have accepted.
  func announce(now: UInt64) {
    let notice = Notice(server: keyPair.publicKey, run: run.id)
    seenNotices.remove(notice)
    spread(notice, now: now)
  }

  /// Handles a notice from a peer: forwards the notice, objects to another run, or weighs an objection to this run.
  func received(_ payload: ArraySlice<UInt8>, from source: CardPeer, now: UInt64) {
    var reader = Reader(payload.span.bytes)
    // A malformed message is ignored: it has no valid signature, and asks about no run.
    guard let hopCount = try? reader.uint(), let notice: Notice = try? reader.value() else { return }
    guard !isRefused else { return }
    let isAboutOwnKey = notice.server == keyPair.publicKey
    let isAboutThisRun = isAboutOwnKey && notice.run == run.id

    if let objection = notice.objection {
      guard verifySignature(objection.signature, of: notice.signable, publicKey: notice.server) else { return }
      if isAboutThisRun {
        weigh(objection, now)
        return
      }
    }

    // An isolated peer can deliver an objection to this run, and nothing else.
    guard source.isolation == nil else { return }
    guard isAboutOwnKey else {
      spread(notice, hopCount: min(hopCount, Self.maximumHopCount), except: source, now: now)
      return
    }
    let asksAboutOtherRun = notice.objection == nil && !isAboutThisRun
    guard asksAboutOtherRun, markAsSeen(notice, now) else { return }
    if exchange.isMember { object(to: notice.run, now) }
  }

  /// Remembers a notice for a while.
  ///
  /// - Returns: false if the notice must be dropped, because it was seen before or too many notices have arrived.
  private func markAsSeen(_ notice: Notice, _ now: UInt64) -> Bool {
    if now >= forgetTime {
      seenNotices = []
      forgetTime = now + exchange.settings.renewalMilliseconds / 2
    }
    guard seenNotices.count < Self.maximumSeenCount else { return false }
    return seenNotices.insert(notice).inserted
  }

  /// Sends a new notice to the accepted peers. An objection also goes to the isolated run that it is meant to stop.
  private func spread(
    _ notice: Notice, hopCount: UInt64 = maximumHopCount, except source: CardPeer? = nil, now: UInt64
  ) {
    assert(hopCount <= Self.maximumHopCount, "The hop count of a peer is limited when the notice arrives")
    guard hopCount > 0, markAsSeen(notice, now) else { return }
    let clones = exchange.isolated.filter { peer in
      guard notice.objection != nil else { return false }
      return peer.remotePublicKey == notice.server && peer.greeting?.run?.id == notice.run
    }
    for peer in clones {
      let name = KeyIdentifier.encode(notice.server)
      peer.report(
        .clone, "a clone of \(name) to stop: the clone was refused, because it uses the same keys as that node")
    }
    for peer in exchange.peers + clones where peer !== source && peer.greeting != nil {
      peer.send(.run) { writer in
        writer.uint(hopCount - 1)
        writer.value(notice)
      }
    }
  }

  // MARK: This run

  /// Begins a recovery if a member that isolates this node has more of this node's log. An isolated node gets no logs, so
  /// an older copy of the disk would not notice that the end of its log is missing, and would keep writing.
  func heldBack(by peer: CardPeer, withLength length: UInt64) {
    // If the store fails here or below, nothing is lost: the peer repeats its message in a second.
    let isLogShorter = try? node.base.reading { (node.base.local?.length ?? .max) < length }
    guard isLogShorter == true, member(at: peer) != nil else { return }
    let hasBegunRecovery = (try? node.recoverFromOlderDisk()) == true
    if hasBegunRecovery { exchange.onNotice(RegistryNode.olderDiskNotice, "recovering") }
  }

  /// The number of milliseconds for which this run has had peers without a break.
  private func seniority(_ now: UInt64) -> UInt64 { now - min(now, exchange.listeningSince ?? now) }

  /// Signs and spreads an objection to another run with the keys of this node.
  private func object(to otherRun: UInt64, _ now: UInt64) {
    assert(!isRefused, "A refused run must not stop the run that stays")
    opposedRuns = opposedRuns.suffix(Self.maximumOpposedCount - 1) + [otherRun]
    let objection = Objection(run: run.id, seniority: seniority(now))
    var notice = Notice(server: keyPair.publicKey, run: otherRun, objection: objection)
    let signature = keyPair.sign(notice.signable)
    notice.objection?.signature = signature
    spread(notice, now: now)
  }

  /// Decides whether an objection stops this run.
  ///
  /// Different peers may have accepted different runs, so that each run objects to the other. Then the run that has had
  /// peers for much longer stays, or else the run that started first.
  private func weigh(_ objection: Objection, _ now: UInt64) {
    assert(!isRefused, "A run is refused only once")
    let lead = Int64(clamping: seniority(now)) - Int64(clamping: objection.seniority)
    let margin = Int64(exchange.settings.silenceMilliseconds)
    let isMuchSenior = lead > margin
    let isMuchJunior = lead < -margin
    let hasObjected = opposedRuns.contains(objection.run)
    let hasStartedFirst = run.id < objection.run
    let winsTie = !isMuchJunior && hasObjected && hasStartedFirst

    if isMuchSenior || winsTie {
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
    server = try reader.fixed32()
    run = try reader.uint64()
    let hasObjection = try reader.bool()
    guard hasObjection else { return }
    objection = .init(run: try reader.uint64(), seniority: try reader.uint64(), signature: try reader.fixed64())
  }
}
