import DequeModule
import Hypercore
import Protomux

/// Fetches and serves long runs of small blocks on one channel. A request and a proof for each of them would be most of the
/// work, and of the bytes. Whatever goes wrong, the blocks can still be fetched one by one.
struct Sections {
  private enum Standing {
    case unknown
    /// The peer has not answered the offer, and other programs never do.
    case offered
    case agreed
    /// A section has not arrived, so this side asks for no more.
    case failed
  }

  private static let byteCount = 256 << 10
  private static let leastCount: UInt64 = 128
  private static let inFlightLimit = 8

  private var standing = Standing.unknown
  /// The requests of the peer.
  private var queue: Deque<SectionMessage.Request> = []

  var hasRequests: Bool { !queue.isEmpty }

  mutating func giveUp() { standing = .failed }

  /// Whether the peer has agreed to sections, as only this program does. The first call sends the offer.
  static func areKnown(to peer: CorePeer) -> Bool {
    if peer.sections.standing == .unknown, peer.replicator.settings.asksForSections {
      peer.sections.standing = .offered
      send(.offer, to: peer)
    }
    return peer.sections.standing == .agreed
  }

  // MARK: Fetching

  /// Requests the blocks from `first`, a multiple of 64, as a section if that pays.
  ///
  /// - Returns: nil if it does not. Otherwise the end of the section, or `first` while enough of them are in flight.
  static func ask(_ peer: CorePeer, from first: UInt64, before limit: UInt64) throws -> UInt64? {
    let (replicator, state, standing) = (peer.replicator, peer.replicator.state, peer.sections.standing)
    guard replicator.settings.asksForSections, standing == .unknown || standing == .agreed, state.knowsManifest,
      peer.remote.length >= state.length, !peer.isUnproving
    else { return nil }
    let fitting = UInt64(byteCount) / max(state.tree.byteLength / state.length, 1)
    let limit = peer.have.firstMissing(
      from: first, limit: min(limit, first + min(fitting, SectionMessage.maximumCount)))
    var end = first
    while end + 64 <= limit, try replicator.local.word(end >> 6) | replicator.inFlight.word(end >> 6) == 0 { end += 64 }
    guard end >= first + leastCount else { return nil }
    guard areKnown(to: peer) else { return nil }
    guard peer.requests.entries.count(where: { $0.kind == .section }) < inFlightLimit else { return first }
    let id = peer.requests.insert(
      .init(
        kind: .section, isBackfill: replicator.isBackfill(first), fork: state.fork, target: first, end: end,
        length: state.length, time: replicator.now))
    replicator.inFlight.insert(first..<end)
    send(.request(.init(id: id, fork: state.fork, blocks: first..<end, length: state.length)), to: peer)
    return end
  }

  static func receive(_ payload: ArraySlice<UInt8>, from peer: CorePeer) throws {
    switch try SectionMessage(payload) {
    case .offer:
      if peer.sections.standing == .unknown { send(.offer, to: peer) }
      if peer.sections.standing != .failed { peer.sections.standing = .agreed }
    case .request(let request):
      guard peer.sections.queue.count < 4 * inFlightLimit else {
        throw ProtomuxError.violation(
          "the other side sent too many requests for ranges of blocks: more than "
            + "\(4 * inFlightLimit) are waiting for an answer")
      }
      peer.sections.queue.append(request)
    case .section(let id, let blocks, let proof):
      guard let entry = peer.requests.entry(id) else { return }
      guard entry.kind == .section, blocks.count <= entry.end - entry.target else {
        return peer.receiveMismatch(id, entry)
      }
      peer.requests.remove(id)
      peer.lastDelivery = peer.replicator.now
      peer.replicator.gather(Section(first: entry.target, blocks: blocks, proof: proof), entry, from: peer)
    case nil: break
    }
  }

  // MARK: Serving

  /// Answers requests while the carrier accepts output. Call it inside a read transaction.
  static func serve(_ peer: CorePeer, _ server: BlockServer) throws {
    let replicator = peer.replicator
    while peer.isActive, peer.takesOutput, let request = peer.sections.queue.popFirst() {
      let state = replicator.state
      guard replicator.settings.uploads, !state.isFrozen, !peer.isDistrusted, request.fork == state.fork,
        request.length <= state.length,
        request.blocks.upperBound <= state.length,
        let section = try server.section(request.blocks, length: request.length, byteCount: 4 * byteCount)
      else {
        peer.send(.noData, NoDataMessage(request: request.id, reason: .notAvailable))
        continue
      }
      send(.section(id: request.id, blocks: section.blocks, proof: section.proof), to: peer)
      peer.lastServed = max(peer.lastServed, section.range.upperBound)
      for block in section.blocks { peer.countUpload(block.count) }
    }
  }

  private static func send(_ message: SectionMessage, to peer: CorePeer) {
    peer.sendExtension(SectionMessage.name) { message.encode(into: &$0) }
  }
}
