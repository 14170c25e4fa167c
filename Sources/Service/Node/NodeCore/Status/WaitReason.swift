extension NodeStatus {
  /// Why a node waits, or what is wrong with it. Programs rely on the raw values; `registry-admin(1)` explains them.
  package enum Reason: String, CaseIterable, Sendable {
    case bootstrap, membership, joining, recovery, unconfirmed, interrupted, store, program, node, stage
    case diskFull = "disk-full"
    case diskLow = "disk-low"
    case firstNode = "first-node"
    case missingNode = "missing-node"
    case indexerNode = "indexer-node"
    case votes, indexing, signatures, blocks, frozen
    case foreignBlock = "foreign-block"
    case viewBlocks = "view-blocks"
    case fastForward = "fast-forward"
    case behind, backup, compaction
    case copies, files, damaged, upstream
    case peer, dht, peers, silent, quorum
    case foreignPeer = "foreign-peer"
    case otherCluster = "other-cluster"
    case clusterSecret = "cluster-secret"
    case clone, clock, indirect
    case notAdmitted = "not-admitted"
    case oldRelease = "old-release"
    case diverged, replay, stalled, download, parted
    case noAgreement = "no-agreement"
    case oddMember = "odd-member"
    case cannotVote = "cannot-vote"
    case missingProgram = "missing-program"
    case absentMember = "absent-member"
    case memberInDoubt = "member-in-doubt"
    case auditLog = "audit-log"
    case permissionsFile = "permissions-file"
    case wrongDatabase = "wrong-database"
    case certificate, conflict

    /// What a reason means for the operator and for callers.
    package enum Severity: Comparable, Sendable {
      /// The wait ends by itself, or the operator intends it.
      case harmless
      /// An operator must act, but the node still answers calls.
      case needsOperator
      /// An operator must act, and callers are better served by another node.
      case stopsService
    }

    /// The one rule behind `status --check`, `doctor`, `/health`, `/ready`, `/metrics` and the web UI.
    ///
    /// What other nodes do never stops the service: it would take all nodes from a load balancer at once.
    package var severity: Severity {
      switch self {
      case .bootstrap, .recovery, .interrupted, .store, .program, .node, .stage, .diskFull, .diverged, .joining:
        .stopsService
      case .peer, .foreignPeer, .silent, .quorum, .frozen, .foreignBlock, .copies, .indirect, .notAdmitted, .oldRelease,
        .stalled, .noAgreement, .oddMember, .absentMember, .missingProgram, .diskLow, .damaged,
        .otherCluster, .clone, .backup, .compaction, .clock, .cannotVote, .auditLog, .permissionsFile, .wrongDatabase,
        .certificate, .conflict, .download, .parted:
        .needsOperator
      case .membership, .firstNode, .missingNode, .indexerNode, .votes, .indexing, .signatures, .blocks, .viewBlocks,
        .fastForward, .dht, .peers, .files, .replay, .memberInDoubt, .behind, .upstream, .unconfirmed, .clusterSecret:
        .harmless
      }
    }
  }
}
