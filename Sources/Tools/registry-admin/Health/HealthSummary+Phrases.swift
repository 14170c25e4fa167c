import NodeToolKit
import RegistryNode
import ToolKit

extension HealthSummary {
  /// A problem in a few words. The rows of the status give its details and its remedy.
  ///
  /// - Parameter concerned: the members that the problems of this reason name.
  func phrase(for problem: NodeWait, about concerned: [Member]) -> String {
    let who = Self.subject(concerned)
    let isPlural = concerned.count > 1
    let (be, ending) = isPlural ? ("are", "") : ("is", "s")
    switch problem.knownReason {
    case .silent:
      let span = isPlural ? nil : concerned.first?.silence.flatMap(PresenceText.span)
      return span.map { "\(who) has been silent for \($0)" } ?? "\(who) \(be) silent"
    case .cannotVote: return "\(who) cannot vote"
    case .indirect: return "\(who) \(be) reached only indirectly"
    case .oldRelease: return "\(who) must be upgraded"
    case .oddMember: return "\(who) compute\(ending) a different view"
    case .missingProgram: return "\(who) lack\(ending) a program"
    case .absentMember: return "\(who) \(isPlural ? "have" : "has") never run"
    case .node: return isRunning ? "the node does not answer" : "no node is running on this store"
    case .quorum: return "too few indexers are voting"
    case .download: return "a download stands still"
    case .parted: return "the cluster has parted in two"
    case .stalled: return "signing has stalled"
    case .bootstrap: return "no peer has sent the database yet"
    case .joining: return "this node is not a voting member"
    case .recovery: return "this node must recover its own log"
    case .interrupted: return "this node cannot apply a log entry"
    case .store: return "this node cannot use its store"
    case .program: return "this node cannot apply an operation"
    case .stage: return "a stage of this node is not working"
    case .diskFull: return "the disk is full"
    case .diskLow: return "the disk is nearly full"
    case .diverged: return "this node's view differs from others'"
    case .noAgreement: return "the indexers disagree on the view"
    case .peer: return "this node has no peer"
    case .foreignPeer: return "a peer has a different database"
    case .otherCluster: return "a peer belongs to another cluster"
    case .notAdmitted: return "the peers deny this node access"
    case .frozen: return "a log has conflicting histories"
    case .foreignBlock: return "a log entry is unreadable"
    case .copies: return "a model has too few replicas"
    case .damaged: return "the store has a damaged block"
    case .clone: return "two nodes have the same keys"
    case .clock: return "a clock is wrong"
    case .backup: return "the backups need attention"
    case .compaction: return "compaction keeps failing"
    case .auditLog: return "the audit log cannot be written"
    case .permissionsFile: return "a permissions file is unusable"
    case .certificate: return "the certificate needs attention"
    case .conflict: return "a lost write awaits a decision"
    case .wrongDatabase: return "callers expect a different database"
    // These reasons are no problems. Naming them makes the compiler ask for the phrase of a new reason.
    case .membership, .firstNode, .missingNode, .indexerNode, .votes, .indexing, .signatures, .blocks, .viewBlocks,
      .fastForward, .dht, .peers, .files, .replay, .memberInDoubt, .behind, .upstream, .unconfirmed, .clusterSecret,
      nil:
      return "this node waits (\(problem.reason))"
    }
  }

  private static func subject(_ members: [Member]) -> String {
    let names = members.map { $0.isLocal ? "this node" : $0.name }
    return switch names.count {
    case 0: "a member"
    case 1...3: listed(names, "and")
    default: "\(names.count) members"
    }
  }
}

/// Words as a sentence lists them: `a, b or c`.
func listed(_ words: [String], _ conjunction: String) -> String {
  guard let last = words.last, words.count > 1 else { return words.joined() }
  return words.dropLast().joined(separator: ", ") + " \(conjunction) \(last)"
}
