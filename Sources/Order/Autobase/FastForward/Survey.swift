import AutobaseOrder
import ByteCoding
import Hypercore

/// One look at the signed states that a base has reason to trust, and at those of them that beat its own.
struct Survey {
  /// A state to which the base could move.
  struct Lead {
    /// A core counts twice, since an offered state of it may be whole where its newest head is not.
    struct ID: Hashable {
      let core: Fixed32
      let isOffered: Bool
    }

    let id: ID
    let state: Excerpt?
    let standing: Standing
    /// Whether votes do not lead there.
    let isApart: Bool
  }

  private(set) var leads: [Lead] = []
  /// The checkpoint, unless the base has reached it.
  private(set) var checkpoint: Fixed32?
  private(set) var chain: [Link] = []
  /// The lengths at which other cores are being read. They stay, since each new head would need other blocks.
  private(set) var lengths: [Fixed32: UInt64] = [:]
  /// Whether a better state is no lead, since it lacks signed writes whose log entries a compaction has deleted here.
  private(set) var holdsLastCopy = false
  var logs: WriterLogs

  private let base: Autobase
  /// The last words of the members.
  private var words: [Fixed32: CheckpointState.Mark<Fixed32>] = [:]

  init(_ base: Autobase, lengths known: [Fixed32: UInt64]) throws {
    (self.base, logs) = (base, WriterLogs(base.storage, base.keys))
    checkpoint = try base.whereabouts.checkpoint()
    chain = try checkpoint == nil ? base.whereabouts.completedChain(&logs) : base.whereabouts.storedChain()
    let (trail, named) = try trusted()
    if trail[base.systemKey] != nil || checkpoint == base.systemKey { checkpoint = nil }
    var (seen, own) = (Set<Lead.ID>(), [base.system.view.manifest])
    if checkpoint != nil { own = [] }
    let offered = base.whereabouts.offeredStates.sorted { $0.length > $1.length }.filter {
      trail[$0.key] != nil || named.contains($0.manifest) || own.contains($0.manifest)
    }
    for (core, state) in offered.map({ ($0.manifest, $0) }) + (own + named + trail.ends).map({ ($0, Excerpt?.none) }) {
      let id = Lead.ID(core: core.key, isOffered: state != nil)
      guard seen.insert(id).inserted else { continue }
      // What another core holds may be damaged, or made up.
      do { try judge(id, core, state, at: known[id.core]) } catch  where Autobase.isUnreadable(error) {}
    }
  }

  // MARK: Trust

  /// The cores that links prove, and those that a member or the caller has named.
  private mutating func trusted() throws -> (Trail, [Manifest]) {
    let (own, offered) = (base.system.view.manifest, base.whereabouts.offeredLinks)
    var (trail, links, keys) = (Trail(), chain + offered, [checkpoint ?? base.fastForwardState.target])
    if checkpoint == nil, base.info.members == 0 {
      trail = Trail(founder: base.key, links)
      trail.follow(links)
      // The founder may have been removed long ago, so its last word counts only where nobody knows better.
      if !base.whereabouts.offeredStates.contains(where: { trail[$0.key] != nil }), base.isFresh {
        keys.append(try logs.lastWord(of: base.key)?.value)
      }
    } else if checkpoint == nil {
      for reader in base.readers.all where !reader.isFrozen && reader.source.length > 0 {
        // The own log has news only for a node that has lost its database.
        guard reader.key == base.ownLog?.key ? !reader.isIdle : try base.isRemoved(reader.key) == false else {
          continue
        }
        words[reader.key] = try logs.lastWord(of: reader.key)
        keys.append(words[reader.key]?.value)
      }
      trail.avoided = Set(chain.map(\.key) + offered.filter { isPast($0.core) }.map(\.key))
      links = try offered.filter { try !$0.follows(own) || base.honours($0) }
      for link in links where try link.follows(own) || isLastWordOfMember(link) { trail.trust(link) }
    }
    var named: [Manifest] = []
    for key in Set(keys.compactMap(\.self)).sorted() where key != base.systemKey {
      guard let core = try links.first(where: { $0.key == key })?.core ?? logs.manifest(of: key),
        checkpoint != nil || !isPast(core) || base.encryption.length > 0
      else { continue }
      named.append(core)
      if checkpoint != nil || !isPast(core) { trail.trust(core) }
    }
    try trail.follow(links, then: &logs)
    return (trail, named)
  }

  /// Without a forced replacement, there is one line of cores.
  private func isPast(_ core: Manifest) -> Bool { core.version < 2 && core.start < base.system.view.manifest.start }

  private func isLastWordOfMember(_ link: Link) throws -> Bool {
    try link.writer != base.ownLog?.key && link.place >= words[link.writer]?.length ?? 0
      && base.isRemoved(link.writer) == false
  }

  // MARK: Choice

  private mutating func judge(_ id: Lead.ID, _ core: Manifest, _ state: Excerpt?, at known: UInt64?) throws {
    let (own, isOwn) = (base.system.view.manifest, id.core == base.systemKey)
    guard
      let length = try state?.length
        ?? logs.needs.core(id.core, 1, "the system log", in: base.storage)?.signedLog.length,
      let replacements = try SignedSystem.replacements(before: core, base.storage, &logs.needs),
      let ownReplacements = try SignedSystem.replacements(before: own, base.storage, &logs.needs)
    else { return }
    let theirs = Standing(
      replacements: replacements, length: max(length, isOwn && state == nil ? base.announcedLength : 0),
      signerCount: core.signers.count, activeCount: try active(on: core).count { try base.isRemoved($0) != true })
    var ours = Standing(
      replacements: ownReplacements, length: base.reachedLength,
      signerCount: own.signers.count, activeCount: active(on: own).count)
    if ours.isGreater(than: theirs), ours.activeCount > 0, theirs.hasMajority, checkpoint == nil {
      var needs = NeededBlocks()
      defer { logs.needs.merge(needs) }
      guard let other = try SignedSystem(id.core, length: known, least: length, base, &needs) else { return }
      ours.activeCount = try active(on: own).count { try !hasRemoved($0, in: other, &needs) }
      if !needs.isEmpty { return lengths[id.core] = other.length }
    }
    guard checkpoint != nil || theirs.beats(ours) else { return }
    let isApart = replacements != ownReplacements
    if isApart, checkpoint == nil, try !canReplay(on: id.core, at: known, least: length) { return }
    leads.append(Lead(id: id, state: state, standing: theirs, isApart: isApart))
  }

  /// Whether the logs here have all entries that another core has yet to order; false while that is not known.
  private mutating func canReplay(on core: Fixed32, at known: UInt64?, least length: UInt64) throws -> Bool {
    let cuts = try base.readers.all.map { reader in
      (reader.key, try ((reader.source as? LoggedMessages)?.log as? StoredWriterLog)?.historyStart ?? 0)
    }
    guard cuts.contains(where: { $1 > 0 }) else { return true }
    var needs = NeededBlocks()
    defer { logs.needs.merge(needs) }
    guard let other = try SignedSystem(core, length: known, least: length, base, &needs) else { return false }
    let gaps = try cuts.filter { writer, start in try start > other.member(writer, &needs)?.member.length ?? 0 }
    if !needs.isEmpty { lengths[core] = other.length } else if !gaps.isEmpty { holdsLastCopy = true }
    return needs.isEmpty && gaps.isEmpty
  }

  /// The signers that are up and use a core. Where that is not known, it is assumed.
  private func active(on core: Manifest) -> [Fixed32] {
    let key = core.key
    return core.signerLogs.filter { signer in
      if signer == base.ownLog?.key, words[signer] == nil { return key == base.systemKey }
      return !base.whereabouts.company.absent.contains(signer) && words[signer]?.value ?? key == key
    }
  }

  /// Whether another core has removed a writer since the two parted.
  private func hasRemoved(_ writer: Fixed32, in other: SignedSystem, _ needs: inout NeededBlocks) throws -> Bool {
    guard let (member, index) = try other.member(writer, &needs), member.isRemoved else { return false }
    do {
      return try other.core.signedLog.block(at: index) != base.system.view.storage.block(at: index)
    } catch is LogError {
      return true
    }
  }
}
