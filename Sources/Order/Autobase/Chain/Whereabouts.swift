import AutobaseOrder
package import ByteCoding
import Corestore
import Hyperbee
import Hypercore

/// The proofs of where a base is, and of where its peers are. None is checked twice.
final class Whereabouts {
  /// The names of what is stored beside the founder's log.
  private enum Stored: String {
    case chain = "hypertools/chain"
    /// The signed state, for the time in which the core has a longer head than the base has reached.
    case state = "hypertools/state"
    case checkpoint = "hypertools/checkpoint"
  }

  private(set) var company = Company()
  private(set) var offeredLinks: [Link] = []
  private(set) var offeredStates: [Excerpt] = []
  /// For each offered core, the cuts of the peer that has most of its past: none for a peer that has all, and nil if each lacks
  /// blocks that it wants.
  private(set) var offeredCuts: [Fixed32: [Cut]?] = [:]
  private var chain: [Link] = []
  private unowned let base: Autobase

  init(_ base: Autobase) { self.base = base }

  private func read(_ name: Stored) throws -> [UInt8]? { try base.storage.writer(base.key).userData(name.rawValue) }

  private func write(_ name: Stored, _ bytes: [UInt8]?) throws {
    guard try read(name) != bytes else { return }
    try base.storage.write(isRelaxed: name != .checkpoint) {
      try base.storage.writer(base.key).setUserData(name.rawValue, bytes)
    }
  }

  private func checked(_ links: [[UInt8]]) -> [Link] {
    var known = Dictionary((chain + offeredLinks).map { (LinkBytes($0.bytes), $0) }) { first, _ in first }
    return links.compactMap { known.removeValue(forKey: LinkBytes($0)) ?? Link($0, base.keys) }
  }

  // MARK: Of peers

  /// - Returns: whether there are other links or cores than before.
  func hear(_ new: Company) -> Bool {
    guard case let old = exchange(&company, with: new), old.offers != new.offers else { return false }
    let before = (offeredLinks.map(\.key), offeredStates.map(\.key))
    offeredLinks = checked(new.offers.flatMap(\.links))
    let states = new.offers.compactMap { offer in (try? Excerpt(decoding: offer.state)).map { ($0, offer) } }
    offeredStates = states.map(\.0)
    offeredCuts = Dictionary(grouping: states, by: \.0.key).mapValues(Self.earliestCuts)
    return before != (offeredLinks.map(\.key), offeredStates.map(\.key))
  }

  /// The cuts from which on the peers of one core have all blocks between them.
  ///
  /// A peer that is behind may have an early cut, and a state that ends before the cuts of the others. No peer has the blocks
  /// in between, so its cuts do not count.
  private static func earliestCuts(of peers: [(state: Excerpt, offer: Offer)]) -> [Cut]? {
    var earliest: [Cut]?
    for (state, offer) in peers.sorted(by: { $0.state.length > $1.state.length }) {
      guard offer.isWhole || !offer.cuts.isEmpty else { continue }
      let cuts = offer.isWhole ? [] : offer.cuts
      guard let known = earliest else {
        earliest = cuts
        continue
      }
      let isEarlier = cuts.reversed().lexicographicallyPrecedes(known.reversed()) { $0.start < $1.start }
      if isEarlier, reaches(known, from: state) { earliest = cuts }
    }
    return earliest
  }

  /// Whether each view of a peer's state reaches its cut. A node that has adopted cuts may have none for the system view, so
  /// that view alone does not tell.
  private static func reaches(_ cuts: [Cut], from state: Excerpt) -> Bool {
    guard state.length > cuts.last?.state ?? 0 else { return false }
    // The state of an encrypted base cannot be read, and such a base has no cuts.
    guard let block = try? Hyperbee(state).get(sequence: state.length - 1).value,
      let info = try? SystemInfo(decoding: block)
    else { return true }
    return zip(info.views, cuts).allSatisfy { $0.length >= $1.state }
  }

  /// Whether a peer has all that the base lacks of a core's state, so that it can fetch that before it moves there. Nil if no peer
  /// offers the core.
  func offersRest(of core: Fixed32) -> Bool? {
    offeredCuts[core].map { cuts in
      guard let cuts else { return false }
      // The cut of the base comes to another core only with the move.
      if core != base.systemKey { return cuts.isEmpty && !base.hasCuts }
      return zip(cuts, base.allViews).allSatisfy { $0.start <= $1.fixedLength }
    }
  }

  // MARK: Of this base

  /// The links of all cores that the base has been on, or has skipped. A damaged record is made anew.
  func storedChain() throws -> [Link] {
    chain = checked(try read(.chain).flatMap { try? Offer(decoding: $0) }?.links ?? [])
    return chain
  }

  /// The stored chain, with the links to the present core if offers or logs have them.
  func completedChain(_ logs: inout WriterLogs) throws -> [Link] {
    let (chain, own) = (try storedChain(), base.systemKey)
    guard base.info.members > 0, !chain.contains(where: { $0.key == own }) else { return chain }
    var links = chain + offeredLinks
    var trail = Trail(founder: base.key, links)
    trail.follow(links)
    // After a forced replacement, the way leads on from a core that is not the last, and the writer may be no signer.
    let recent = chain.map(\.core).filter { $0.start <= base.system.view.manifest.start }.suffix(4).reversed()
    for writer in recent.flatMap(\.signerLogs) where trail[own] == nil {
      if let link = try logs.link(of: writer) { links.append(link) }
      trail.follow(links)
    }
    if trail[own] == nil, let link = try logs.link(of: base.key) { trail.trust(link) }
    if trail[own] == nil { try trail.follow(links, then: &logs) }
    for writer in base.system.view.manifest.signerLogs where trail[own] == nil {
      trail.follow(try recent.compactMap { try logs.link(of: writer, asMemberOf: $0) })
    }
    return chain + (trail.chain(to: own) ?? []).filter { link in !chain.contains { $0.key == link.key } }
  }

  func store(_ links: [Link]) throws {
    var offer = Offer()
    offer.links = links.map(\.bytes)
    try write(.chain, links.isEmpty ? nil : offer.encoded())
  }

  /// The signed head of a core, with its last block.
  ///
  /// - Returns: nil where the storage makes no proofs, or nothing is signed.
  func head(of core: Fixed32) throws -> Excerpt? {
    guard let log = try (base.storage as? CorestoreStorage)?.store.get(key: core), log.length > 0 else { return nil }
    return try Excerpt(of: log, blocks: log.has(log.length - 1) ? [log.length - 1] : [])
  }

  /// The newest signed state that the base has reached, if it has the signatures for it.
  func state() throws -> Excerpt? {
    let newest = try head(of: base.systemKey)
    guard newest?.length != base.signedLength else { return newest }
    guard let kept = try read(.state).flatMap({ try? Excerpt(decoding: $0) }), kept.key == base.systemKey else {
      return newest
    }
    return kept
  }

  func keep(_ state: Excerpt?) throws { try write(.state, state?.encoded()) }

  func checkpoint() throws -> Fixed32? { try read(.checkpoint).flatMap { Fixed32($0) } }
  func setCheckpoint(_ core: Fixed32?) throws { try write(.checkpoint, core?.bytes) }
}

extension Autobase {
  /// What the base tells its peers and readers.
  package func offer() throws -> Offer {
    try refreshIfStale()
    return try storage.read {
      var (offer, logs) = (Offer(), WriterLogs(storage, keys))
      guard try whereabouts.checkpoint() == nil else { return offer }
      let before = try hasUnconfirmedPrologue ? Handover(self)?.signedState() : nil
      let state = try before.map { try whereabouts.head(of: $0.key) } ?? whereabouts.state()
      offer.links = try whereabouts.completedChain(&logs).map(\.bytes)
      offer.state = state?.encoded() ?? []
      guard isWhole, state?.length ?? .max <= signedLength else { return offer }
      if hasCuts { offer.cuts = allViews.map(\.cut) } else { offer.isWhole = true }
      return offer
    }
  }

  /// A node that has adopted cuts has them only for the views of which it lacked blocks.
  var hasCuts: Bool { allViews.contains { $0.cut != .none } }

  /// Stores the links to the present core, for a base that moves on before a running node has done that.
  package func storeChain() throws {
    var logs = WriterLogs(storage, keys)
    try whereabouts.store(storage.read { try whereabouts.completedChain(&logs) })
  }

  /// Makes the base trust nothing but a system core and what follows it, until it has moved there. The store remembers that.
  package func setCheckpoint(_ core: Fixed32) throws { try whereabouts.setCheckpoint(core == systemKey ? nil : core) }

  /// Whether a system core is in the chain of the base. Its offer does not tell while a checkpoint is set.
  package func hasPassed(_ core: Fixed32) throws -> Bool {
    var logs = WriterLogs(storage, keys)
    let chain = try storage.read { try whereabouts.completedChain(&logs) }
    return chain.contains { $0.key == core }
  }

  /// The checkpoint that the base has yet to reach.
  package func checkpoint() throws -> Fixed32? { try whereabouts.checkpoint() }

  /// Whether all signed blocks of all views are stored, but for those that were given up.
  package var isWhole: Bool { allViews.allSatisfy { $0.storage.missingRange == nil } }
}
