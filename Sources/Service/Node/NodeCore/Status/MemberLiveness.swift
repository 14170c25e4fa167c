import Autobase
import ByteCoding
import Corestore

/// Finds the problems that a running node sees among the members: silence, a lost quorum, indexers that cannot vote,
/// indirect routes, releases that are too old, and clock skew.
struct MemberLiveness {
  private let status: NodeStatus
  private let silent: [LiveStatus.Node]

  init(_ status: NodeStatus) {
    self.status = status
    // A removed indexer still votes until its removal is final.
    let concerned = Set(status.members.filter { !$0.member.isRemoved }.map(\.key) + status.base.indexers)
    silent = (status.live?.nodes ?? []).filter { concerned.contains($0.key) && $0.isMissed }
  }

  func problems(_ name: (Fixed32) -> String) -> [NodeWait] {
    let members = silent.map { NodeWait(.silent, "\(name($0.key)) is silent, \($0.silenceText)", from: [$0.key]) }
    return members + [lostQuorum ?? standstill].compactMap(\.self) + indirectRoutes(name) + oldReleases(name)
      + clocks(name) + missingVotes(name) + [ownMissingVote, stalledDownload(name)].compactMap(\.self)
  }

  /// A fast-forward is harmless in itself, but one to a wrong checkpoint never ends. Other obstacles are problems anyway.
  private var ownMissingVote: NodeWait? {
    guard let own = status.live?.nodes?.first(where: { $0.key == status.base.localKey }),
      let obstacle = own.voteObstacle,
      obstacle.isLasting, NodeStatus.Reason(rawValue: obstacle.reason) == .fastForward
    else { return nil }
    let cause =
      status.waits.first { $0.knownReason == .fastForward }?.text ?? "the signed state to which it is skipping ahead"
    return NodeWait(
      .cannotVote, "this node cannot vote, and its records may be stale: it waits for \(cause)", from: [own.key])
  }

  /// Reports the other indexers that are up, but cannot vote. Nothing else shows that before their votes are needed.
  private func missingVotes(_ name: (Fixed32) -> String) -> [NodeWait] {
    status.otherMembers.filter { $0.presence == .up && status.base.indexers.contains($0.key) }.compactMap { node in
      // A missing program and an old release have reports of their own.
      guard let obstacle = node.voteObstacle, obstacle.isLasting, !node.runsOldRelease,
        NodeStatus.Reason(rawValue: obstacle.reason) != .missingProgram
      else { return nil }
      return NodeWait(
        .cannotVote, "\(name(node.key)) is up, but cannot vote (\(obstacle.reason)): run `registry-admin status` there",
        from: [node.key])
    }
  }

  private func clocks(_ name: (Fixed32) -> String) -> [NodeWait] {
    (status.live?.nodes ?? []).compactMap { node in
      guard let skew = node.clockSkew, case let minutes = (skew.magnitude + 30_000) / 60_000 else { return nil }
      let span =
        minutes < 120 ? "\(minutes) minutes" : minutes < 2_880 ? "\(minutes / 60) hours" : "\(minutes / 1_440) days"
      let others = node.key == status.base.localKey ? "the clocks of the other members" : "this node's clock"
      return NodeWait(
        .clock,
        "the clock of \(name(node.key)) is \(span) \(skew > 0 ? "ahead of" : "behind") \(others): correct the clock that is wrong",
        from: [node.key])
    }
  }

  /// Reports the indexers that this indexer reaches only through another node, which is a single point of failure.
  private func indirectRoutes(_ name: (Fixed32) -> String) -> [NodeWait] {
    guard let local = status.base.localKey, status.base.indexers.contains(local) else { return [] }
    return status.indirectMembers.filter { $0.route == .cutOff && status.base.indexers.contains($0.key) }.map {
      NodeWait(
        .indirect,
        "\(name($0.key)) is reachable only through another node: give that member or this "
          + "node a --listen or --advertise address that the other can reach", from: [$0.key])
    }
  }

  /// Reports the members that run a release before ``OldestRelease``, and this node if its store has newer tools. The last
  /// heartbeat of a member that is not up may be from before its upgrade.
  private func oldReleases(_ name: (Fixed32) -> String) -> [NodeWait] {
    let own = (status.live?.nodes ?? []).filter { $0.key == status.base.localKey }
    return (own + status.otherMembers.filter { $0.presence == .up }).filter(\.runsOldRelease).map {
      NodeWait(
        .oldRelease,
        "\(name($0.key)) runs a release before \(OldestRelease.version), and may compute different records: "
          + "upgrade and restart that node", from: [$0.key])
    }
  }

  private var lostQuorum: NodeWait? {
    let (indexers, majority) = (status.base.indexers, status.base.majority)
    let absent = indexers.filter { key in silent.contains { $0.key == key } }
    guard !absent.isEmpty, indexers.count - absent.count < majority else { return nil }
    return NodeWait(
      .quorum,
      "no write can be signed: \(majority) of \(indexers.count) indexers must vote, but "
        + "\(absent.count) \(absent.count == 1 ? "is" : "are") silent", from: absent, needed: majority)
  }

  /// A writer that has left in the middle of its log is reported as silent instead.
  private func stalledDownload(_ name: (Fixed32) -> String) -> NodeWait? {
    let log = status.logs.first { log in
      log.standstill != nil && log.reachedLength < log.knownLength && !log.isFrozen
        && !silent.contains { $0.key == log.key }
    }
    guard let log, let time = log.standstill else { return nil }
    let subject = log.role == "writer" ? "the log of \(name(log.key))" : "the view \(log.role ?? "")"
    return NodeWait(
      .download,
      "the download of \(subject) has stood still for \(time / 1_000) s, at \(log.reachedLength) of \(log.knownLength) "
        + "blocks; connect a node that has the missing blocks", from: [log.key])
  }

  /// Reports that signing has stalled, whether or not the cause is known. Liveness alone would miss it: indexers
  /// without cards are never known to be silent, and one that is up may be unable to vote.
  private var standstill: NodeWait? {
    let awaited: [NodeStatus.Reason?] = [.votes, .signatures, .indexerNode]
    guard let time = status.live?.standstill else { return nil }
    guard let wait = status.waits.first(where: { awaited.contains($0.knownReason) }) else {
      let cause = status.waits.first.map { "the node waits for \($0.text)" } ?? "the cause is not known"
      return NodeWait(
        .stalled, "nothing has been signed for \(time / 1_000) s, although writes are waiting: \(cause)")
    }
    return NodeWait(
      .quorum, "no write is being signed: for \(time / 1_000) s, writes have waited for \(wait.text)", from: wait.keys,
      needed: wait.needed)
  }
}

extension LiveStatus.Node {
  /// Whether the node is silent, or was silent before a new peer connected and has not been heard of since.
  fileprivate var isMissed: Bool {
    presence == .silent || presence == .checking && silence ?? 0 >= CardExchange.Settings().silenceMilliseconds
  }

  /// When a silent node was last heard of, for people.
  package var silenceText: String {
    silence.map { "last heartbeat \(Age.text(milliseconds: $0))" } ?? "no heartbeat since this node started"
  }
}
