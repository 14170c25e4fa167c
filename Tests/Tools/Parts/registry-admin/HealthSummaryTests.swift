import ByteCoding
import RegistryNode
import Testing

@testable import registry_admin

@Suite struct HealthSummaryTests {
  private static func key(_ index: Int) -> Fixed32 { Fixed32([UInt8](repeating: UInt8(index), count: 32))! }

  /// Indexers that are called a, b and so on. The first is this node.
  private func cluster(_ presences: NodePresence?...) -> HealthSummary {
    let members = presences.enumerated().map { index, presence in
      HealthSummary.Member(
        key: Self.key(index), name: ["a", "b", "c"][index], isLocal: index == 0, presence: presence,
        silence: presence == .silent ? 14_000 : nil)
    }
    var summary = HealthSummary(members: members, majority: members.count / 2 + 1)
    summary.problems = members.filter { $0.presence == .silent }.map { NodeWait(.silent, "", from: [$0.key]) }
    return summary
  }

  @Test func healthyNodesSayWhoIsUp() {
    #expect(cluster(.up).line == "Healthy: this node is the only member. Writes are signed.")
    #expect(cluster(.up, .up).line == "Healthy: both members are up. Writes are signed.")
    #expect(cluster(.up, .up, .unknown).line == "Healthy: 2 of 3 members are known to be up. Writes are signed.")
    var warned = cluster(.up, .up, .up)
    warned.hasWarnings = true
    #expect(warned.line == "Healthy, with warnings: all 3 members are up. Writes are signed.")
  }

  /// JavaScript members send no heartbeats, so nothing shows whether they would vote.
  @Test func signingIsNotPromisedWithoutEvidence() {
    var summary = cluster(.up, .unknown, .checking)
    #expect(summary.line == "No known problem: 1 of 3 members is known to be up. Writes so far are signed.")
    summary.storedWrites = .partlyUnsigned
    #expect(summary.line.hasSuffix("up. Some writes are not signed yet."))
    var rebooted = cluster(.up, .up)
    rebooted.waits = [NodeWait(.unconfirmed, "")]
    #expect(rebooted.line == "No known problem: both members are up. Writes so far are signed.")
  }

  @Test func nodesOutsideTheClusterSaySo() {
    var summary = cluster(.up, .up, .up)
    summary.members[0].isLocal = false
    summary.standing = .stranger
    #expect(summary.line == "Healthy: this node is not a member, and only reads. Other nodes sign writes.")
    summary.standing = .removed
    #expect(summary.line == "Healthy: this node was removed, and only reads. Other nodes sign writes.")
    summary.waits = [NodeWait(.behind, "")]
    #expect(summary.line == "No known problem: this node is catching up. Other nodes sign writes.")
  }

  @Test func silenceStopsSigningOnlyWithoutAMajority() {
    #expect(cluster(.up, .up, .silent).line == "Problem: c has been silent for 14 s. Writes are still signed.")
    var alone = cluster(.up, .silent, .silent)
    alone.problems += [NodeWait(.quorum, ""), NodeWait(.peer, "")]
    #expect(alone.line == "Problem: b and c are silent. Writes here are not being signed.")
  }

  /// No `quorum` problem exists in this state until a write has waited for a minute.
  @Test func anIndexerThatCannotVoteCountsAsMissing() {
    var summary = cluster(.up, .up, .silent)
    summary.members[1].voteObstacle = VoteObstacle(reason: "stage", isLasting: true)
    summary.problems.append(NodeWait(.cannotVote, "", from: [Self.key(1)]))
    #expect(summary.line == "Problem: c has been silent for 14 s (and 1 more). Writes here are not being signed.")
  }

  @Test func anIndexerWithAFullDiskMayStillVote() {
    var summary = cluster(.up, .up, .silent)
    summary.members[1].voteObstacle = VoteObstacle(reason: "disk-full", isLasting: true)
    summary.problems.append(NodeWait(.cannotVote, "", from: [Self.key(1)]))
    #expect(summary.line == "Problem: c has been silent for 14 s (and 1 more). Writes so far are signed.")
  }

  @Test func theGravestProblemComesFirst() {
    var summary = cluster(.up, .up, .up)
    summary.problems = [NodeWait(.backup, ""), NodeWait(.clock, ""), NodeWait(.diskFull, "")]
    #expect(summary.line == "Problem: the disk is full (and 2 more). Other nodes still sign writes.")
  }

  @Test func aRefusalIsNamedInsteadOfItsConsequence() {
    var summary = HealthSummary(standing: .stranger, members: [], majority: 1, storedWrites: .unknown)
    summary.problems = [NodeWait(.notAdmitted, ""), NodeWait(.bootstrap, "")]
    #expect(summary.line == "Problem: the peers deny this node access.")
  }

  @Test func withoutAnAnswerOnlyTheStoreCounts() {
    var summary = cluster(nil, nil, nil)
    summary.problems = [NodeWait(.node, "")]
    #expect(summary.line == "Problem: the node does not answer. Writes so far are signed.")
    summary.isRunning = false
    summary.storedWrites = .unknown
    #expect(summary.line == "Problem: no node is running on this store.")
  }

  @Test(arguments: NodeStatus.Reason.allCases.filter { $0.severity != .harmless })
  func eachProblemHasItsWordsOnOneLine(reason: NodeStatus.Reason) {
    var summary = cluster(.up, .up, .up)
    summary.problems = [NodeWait(reason, "", from: [Self.key(1)])]
    #expect(summary.line.hasPrefix("Problem: "))
    #expect(summary.line.firstRange(of: "this node waits") == nil)
    #expect(summary.line.count <= 80)
    let endsOwnWrites = reason.severity == .stopsService || [.quorum, .stalled, .noAgreement].contains(reason)
    if endsOwnWrites { #expect(!summary.line.hasSuffix("Writes are still signed.")) }
  }
}
