import AutobaseOrder
package import ByteCoding
import Hypercore

/// The indexers that have signed other views than a base has computed from the same nodes.
///
/// A signature does not show the hash that it is about, so the base cannot tell whether they agree with each other.
package struct Dissent: Equatable, Sendable {
  package let signers: [Fixed32]
  /// Whether so many of them differ about the unsigned part that no quorum can sign it as it is here.
  package let isOutnumbered: Bool
}

extension Autobase {
  /// Checks the newest signatures in the logs of all other signers.
  ///
  /// - Returns: nil if none of them is known to differ.
  package func dissent() throws -> Dissent? {
    try readSignatures()
    for source in signatures.sources where source.key != ownLog?.key {
      signatures.note(
        source.signer, differs: try isOnTwinCore(source.logged) || agrees(with: source.logged, of: source) == false)
    }
    let others = signatures.sources.filter(\.differs)
    guard !others.isEmpty else { return nil }
    let manifest = system.view.manifest
    let isNothingSigned = signedLength == manifest.start
    let opposedCount = others.count { $0.logged.signedLength > signedLength || isNothingSigned }
    let dispensableCount = signatures.sources.count - Int(clamping: manifest.quorum)
    return Dissent(signers: others.map(\.key), isOutnumbered: opposedCount > dispensableCount)
  }

  /// Whether a writer has gone through the last change of the indexers, and come to another core. The key of a core depends
  /// on the blocks before it. Forced replacements part cores, too, and ``Standing`` decides between those.
  func isOnTwinCore(_ state: CheckpointState) -> Bool {
    guard state.digest?.value != systemKey else { return false }
    let isAfterChange = max(system.view.manifest.start, 1) <= state.signedLength && state.signedLength <= indexedLength
    let wasReplacedByForce = encryption.length > 0 || state.encryption?.value.length ?? 0 > 0
    return isAfterChange && !wasReplacedByForce
  }

  /// The blocks of the system view between the last state about which a signer agrees, and the first about which it does not.
  package func parting(from signer: Fixed32) -> Range<UInt64>? {
    guard let source = signatures.sources.first(where: { $0.key == signer }), isCheckable(source.logged),
      let log = readers[signer]?.source
    else { return nil }
    // The result only says where to look for the cause. An entry that cannot be read counts as agreeing, and so ends the search.
    func state(_ length: UInt64) -> CheckpointState {
      (try? CheckpointState(at: length) { try log.message($0) }) ?? .init()
    }
    // Steps back that grow and then shrink find the newest parting, where a bisection might find one that is long mended.
    var first = source.readLength
    var step: UInt64 = 1
    var isGrowing = true
    while step > 0 {
      if step < first, (try? agrees(with: state(first - step), of: source)) == false {
        first -= step
      } else {
        isGrowing = false
      }
      step = isGrowing ? step * 2 : step / 2
    }
    let end = state(first).signedLength
    return min(max(state(max(first, 1) - 1).signedLength, system.view.manifest.start), end)..<end
  }

  // MARK: Ways out

  /// The state to which an outnumbered base gives way: a twin of its core that a majority of the signers uses, or of those
  /// before them, or else any more of its own core that a quorum has signed. Nil if there is neither.
  ///
  /// - Parameter claim: the longest head that a peer has announced.
  package func prevailingState(claim: Checkout?) throws -> Checkout? {
    let manifest = system.view.manifest
    let handover = try Handover(self)
    let apart = signatures.sources.filter { $0.key != ownLog?.key && isOnTwinCore($0.logged) }
    for case let twin? in apart.map(\.logged.digest?.value) {
      let users = apart.filter { $0.logged.digest?.value == twin }.map(\.key)
      if users.count >= manifest.quorum || handover?.isFormerMajority(users) == true {
        return Checkout(key: twin, length: manifest.start)
      }
    }
    let known = max(claim.flatMap { $0.key == systemKey ? $0.length : nil } ?? 0, system.view.storage.signedLog.length)
    return known > signedLength ? Checkout(key: systemKey, length: known) : nil
  }

  /// Makes ``fastForward(now:)`` move to a signed state of at least this length, although the base has ordered more.
  package func giveWay(to state: Checkout, now: UInt64) {
    fastForwardState.running = FastForward(
      .init(core: state.key, isOffered: false), nil, awaited: state.length, self, now: now)
    fastForwardState.running?.isGivingWay = true
  }

  /// Applies all nodes after the signed state again, in one transaction. The local writer then signs the new result, so
  /// its old signatures must not be part of a quorum anywhere: see ``Dissent/isOutnumbered``.
  package func recompute() throws {
    try withoutDelegation { try change { try computeAgain() } }
  }

  private func computeAgain() throws {
    try restoreWholeState(from: Handover(self)?.signedState())
    try load()
    try advanceUntilIdle()
    // The local writer's newest node may turn out to be on a twin core.
    if !isRecovering { try readOwnState() }
    // The new signatures are due anyway, and other processes on the store notice a longer log where no view has a new length.
    if mayVote {
      try enqueueAck()
      try advanceUntilIdle()
    }
  }

  /// Sets whether the local writer keeps out of decisions about the views: it withdraws its signatures and makes no new ones, and
  /// as a new indexer it does not write the first node that would give it a vote. The store remembers that.
  package func setAbstains(_ wanted: Bool) throws {
    guard wanted != abstains else { return }
    try change(isRelaxed: true) {
      try local?.setUserData(UserDataKey.abstains, wanted ? [1] : nil)
      abstains = wanted
      signatures.ahead = nil
    }
  }
}
