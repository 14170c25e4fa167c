import ByteCoding
import RegistryNode
import ToolKit

/// The first line of `status`: whether a node is well, what is wrong with it, and whether writes are signed.
///
/// The line begins with "Problem" exactly when `status --check` fails, since both follow ``problems``. It claims that
/// writes are signed, or that they are not, only if the running node knows that. Otherwise it tells what the store shows.
struct HealthSummary {
  /// The place of this node in its database.
  enum Standing {
    case member, pendingIndexer, removed, stranger
  }

  struct Member {
    var key: Fixed32
    var name: String
    var isLocal = false
    var isIndexer = true
    /// Nil unless a running node has answered.
    var presence: NodePresence?
    /// Milliseconds since the member was last heard of.
    var silence: UInt64?
    var voteObstacle: VoteObstacle?
    /// Whether the member computes another view than the majority, so that its signatures do not count.
    var hasDiverged = false
  }

  /// What the store shows of the writes that it has.
  enum StoredWrites {
    case signed, partlyUnsigned, unknown
  }

  /// What `status --check` reports.
  var problems: [NodeWait] = []
  var waits: [NodeWait] = []
  /// Whether the status has warnings, which do not fail `status --check`.
  var hasWarnings = false
  var isRunning = true
  var standing = Standing.member
  /// The present members, and removed indexers that still vote.
  var members: [Member]
  var majority: Int
  var storedWrites = StoredWrites.signed

  var hasProblem: Bool { !problems.isEmpty }

  var line: String {
    let finding = hasProblem ? problemText : stateText
    return ["\(judgment): \(finding).", signingText].compactMap(\.self).joined(separator: " ")
  }

  var tone: Tone? { hasProblem ? .problem : hasWarnings ? .warning : nil }

  /// The words before the colon.
  private var judgment: String {
    guard !hasProblem else { return "Problem" }
    let isKnownToWork = [.works, .worksWithoutThisNode].contains(signing) && !isCatchingUp
    return (isKnownToWork ? "Healthy" : "No known problem") + (hasWarnings ? ", with warnings" : "")
  }

  // MARK: What is wrong

  /// Names the gravest problem, and counts the other kinds.
  private var problemText: String {
    // The sentence on signing tells of a lost majority, and a lack of peers follows from their silence.
    var consequences: [NodeStatus.Reason?] = hasProblem(.silent) ? [.quorum, .peer] : []
    // Peers send nothing to a node that they do not admit.
    if hasProblem(.notAdmitted) { consequences.append(.bootstrap) }
    let causes = problems.filter { !consequences.contains($0.knownReason) }
    let gravest = causes.first { $0.severity == .stopsService } ?? causes[0]
    let keys = causes.filter { $0.reason == gravest.reason }.flatMap(\.keys)
    let text = phrase(for: gravest, about: members.filter { keys.contains($0.key) })
    let otherCount = Set(causes.map(\.reason)).count - 1
    return otherCount == 0 ? text : "\(text) (and \(otherCount) more)"
  }

  private func hasProblem(_ reason: NodeStatus.Reason) -> Bool { problems.contains { $0.knownReason == reason } }

  // MARK: A node without a problem

  private var isCatchingUp: Bool { waits.contains { [.behind, .fastForward].contains($0.knownReason) } }

  private var stateText: String {
    if isCatchingUp { return "this node is catching up" }
    switch standing {
    case .stranger: return "this node is not a member, and only reads"
    case .removed: return "this node was removed, and only reads"
    case .pendingIndexer: return "this node is about to become an indexer"
    case .member: break
    }
    guard members.count > 1 else { return "this node is the only member" }
    let upCount = members.count { $0.isLocal || $0.presence == .up }
    guard upCount == members.count else {
      return "\(upCount) of \(members.count) members \(upCount == 1 ? "is" : "are") known to be up"
    }
    return upCount == 2 ? "both members are up" : "all \(upCount) members are up"
  }

  // MARK: Signing

  private enum Signing {
    case works, worksWithoutThisNode, stopped, unknown
  }

  private enum Vote {
    case certain, doubtful, missing
  }

  var signingText: String? {
    let still = hasProblem ? "still " : ""
    return switch (signing, storedWrites) {
    case (.works, _): "Writes are \(still)signed."
    case (.worksWithoutThisNode, _): "Other nodes \(still)sign writes."
    case (.stopped, _): "Writes here are not being signed."
    case (.unknown, .signed): "Writes so far are signed."
    case (.unknown, .partlyUnsigned): "Some writes are not signed yet."
    case (.unknown, .unknown): nil
    }
  }

  private var signing: Signing {
    if hasProblem(.quorum) || hasProblem(.stalled) { return .stopped }
    let votes = members.filter(\.isIndexer).map(vote)
    guard isRunning, !votes.isEmpty else { return .unknown }
    if votes.count(where: { $0 != .missing }) < majority { return .stopped }
    // With these problems, indexers that are up may still fail to agree, or this node may not hear of their votes.
    let isAgreementInDoubt = [.frozen, .foreignBlock, .noAgreement, .peer, .notAdmitted].contains(where: hasProblem)
    guard votes.count(where: { $0 == .certain }) >= majority, !isAgreementInDoubt else { return .unknown }
    let takesWrites = [.member, .pendingIndexer].contains(standing) && !isOutOfService
    return takesWrites ? .works : .worksWithoutThisNode
  }

  private var isOutOfService: Bool { problems.contains { $0.severity == .stopsService } }

  private func vote(of indexer: Member) -> Vote {
    // A node with a full disk goes on voting until it has used up its reserve.
    let mayHaveReserve = indexer.voteObstacle?.reason == NodeStatus.Reason.diskFull.rawValue
    let isObstructed = indexer.voteObstacle?.isLasting == true && !mayHaveReserve
    if indexer.presence == .silent || indexer.hasDiverged || isObstructed { return .missing }
    let isHeldBack = indexer.isLocal && (isOutOfService || waits.contains { $0.knownReason == .unconfirmed })
    return indexer.presence == .up && indexer.voteObstacle == nil && !isHeldBack ? .certain : .doubtful
  }
}
