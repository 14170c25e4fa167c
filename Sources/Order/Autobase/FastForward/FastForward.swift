import AutobaseOrder
import ByteCoding
import Hypercore

/// How a base finds the present: every node keeps the proof of where it is and offers it, and goes to the best proven state.
///
/// * **Proof.** A ``Link`` shows that a writer has named a system core. It leads on from each earlier core in which that writer
///   is a signer, or a member. A node keeps the links from the founder to its own core, and its ``Offer`` adds its signed
///   head. Of peers that make no offers, the newest nodes in the logs serve as links.
/// * **Trust.** A base trusts what its present members have named last, and where links lead from there or from its own core,
///   but never by way of a core that it has left. A new base trusts the founder. A checkpoint replaces both.
/// * **Choice** (``Standing``). On one line of cores, the longer signed state wins. Between lines that a forced replacement
///   has parted, the greater one wins, unless none of its signers is active and a majority of the other's is.
/// * **When.** The base moves at once to gain 16 blocks on its line, or 2,048 while it keeps up by ordering. It moves to any better state after five seconds in which
///   its own ordering has not brought it closer.
/// * **How.** It is either following, or fetching one state, to which it then moves in one transaction. A state of which
///   nothing arrives for five seconds rests for a while, and the next best has its turn.
/// * **Whole copies.** A writer that has all blocks of its views fetches all of the new ones before it moves, unless the
///   signers, or peers without offers, lack some too. Others fetch them afterwards, and become indexers when they have them.
///
/// Nothing is lost by a move: what members wrote on either core is in their logs, and is ordered again. A base whose
/// compaction has deleted such entries stays where it is.
struct FastForward {
  static let patienceMilliseconds: UInt64 = 5_000
  static let defaultMinimum: UInt64 = 16

  let id: Survey.Lead.ID
  /// The signed head that the base moves to, and its length; nil until the head has arrived.
  private(set) var state: Excerpt?
  private(set) var length: UInt64?
  /// What the base cannot go on without.
  private(set) var needs = NeededBlocks()
  /// The newest nodes of the indexers, with their signatures. Peers may have frozen such a log, and then never send them.
  private(set) var signatures = NeededBlocks()
  /// The rest of each view, for a base that stays whole.
  private(set) var rest: [Fixed32: Range<UInt64>] = [:]
  private(set) var deadline: UInt64
  /// The length of the head to wait for, and the least that is worth a move.
  private let (awaited, worthwhile): (UInt64, UInt64)
  var staysWhole: Bool
  /// Whether the base is up to date, and moves only because its views differ.
  var isGivingWay = false
  /// The core on which the base has chosen the state, and whether its own ordering may get there first.
  var origin: (core: Fixed32, isOnTheWay: Bool)?

  enum Outcome { case waits, ready, failed }

  init(_ id: Survey.Lead.ID, _ state: Excerpt?, awaited: UInt64, worthwhile: UInt64 = 1, _ base: Autobase, now: UInt64)
  {
    (self.id, self.state, length, self.awaited, self.worthwhile) = (id, state, state?.length, awaited, worthwhile)
    staysWhole = base.options.downloadsViews && base.ownLog?.length ?? 0 > 0 && base.info.members > 0 && base.isWhole
    deadline = now + Self.patienceMilliseconds
  }

  /// Whether the base has gone on since, so that the state may no longer be better than its own.
  func isOutdated(for base: Autobase) -> Bool {
    guard let origin else { return false }
    return origin.core != base.systemKey || origin.isOnTheWay && length ?? .max <= base.reachedLength
  }

  mutating func step(_ base: Autobase, now: UInt64) throws -> Outcome {
    let before = (needs, signatures, rest)
    (needs, signatures, rest) = (NeededBlocks(), NeededBlocks(), [:])
    do {
      if let system = try SignedSystem(id.core, length: length, least: awaited, base, &needs) {
        guard system.length >= worthwhile else { return .failed }
        if length == nil { (length, state) = (system.length, try base.whereabouts.head(of: id.core)) }
        if let info = try system.info(&needs) { try gather(info, system, base) }
      }
    } catch  where Autobase.isUnreadable(error) { return .failed }
    if needs.isEmpty, signatures.isEmpty, rest.isEmpty { return .ready }
    if (needs, signatures, rest) != before { deadline = now + Self.patienceMilliseconds }
    guard now >= deadline else { return .waits }
    return needs.isEmpty && (rest.isEmpty || base.whereabouts.company.hasPlainPeer) ? .ready : .failed
  }

  private mutating func gather(_ info: SystemInfo, _ system: SignedSystem, _ base: Autobase) throws {
    for writer in Set((info.indexers + info.heads).map(\.key) + [base.local?.key].compactMap(\.self)).sorted() {
      try system.member(writer, &needs)
    }
    for view in info.views + [Checkout(key: id.core, length: system.length)] where view.length > 0 {
      guard let core = try needs.core(view.key, view.length, "a view", in: base.storage) else { continue }
      try needs.read(view.key, "a view") { _ = try core.signedLog.block(at: view.length - 1) }
      if staysWhole, let first = (core.signedLog as? Hypercore)?.wholeLength, first < view.length {
        rest[view.key] = first..<view.length
      }
    }
    for indexer in info.indexers where indexer.length > 0 && indexer.key != base.ownLog?.key {
      guard try base.storage.isStored(indexer.key), case let log = try base.storage.writer(indexer.key),
        log.manifest != nil
      else {
        needs.note(indexer.key, nil, "the log of indexer")
        continue
      }
      if log.hasConflict { continue }
      try signatures.read(indexer.key, "the log of indexer") { _ = try log.block(at: indexer.length - 1) }
    }
  }
}
