public import Autobase
public import ByteCoding
import Corestore
import Hypercore
public import HypercoreCrypto
import Registry

/// The state of a node in its registry, and what it waits for.
///
/// The running node creates it for `node-status`, its signal and its socket. `registry-admin` creates it from the
/// store, combined with the answer of the running node, if there is one (``LiveStatus``).
public struct NodeStatus: Sendable {
  public let base: AutobaseStatus
  /// The logs of the registry's writers and views.
  public let logs: [Log]
  /// What only the running node knows; nil when no node answers.
  public let live: LiveStatus?
  /// What the node waits for, most urgent first; empty when everything is indexed and signed.
  public private(set) var waits: [NodeWait] = []
  /// All current and former members. While blocks of the system view are missing, only those whose logs are open.
  package let members: [(key: Fixed32, member: Member)]
  /// Which members are silent, and whether the others can still decide. Only a running node knows.
  package private(set) var memberProblems: [NodeWait] = []
  /// Nil while the node does not know the setting.
  package let privacy: Privacy?
  package var isPrivate: Bool { privacy?.isPrivate == true }
  package private(set) var clusterBackup: ClusterBackupStatus?
  package let conflicts: ConflictCounts
  private var conflictProblem: NodeWait?
  /// Empty while the blocks with the grants are missing.
  package let grantExpiries: [GrantExpiry]

  /// - Parameters:
  ///   - live: the answer of the running node, requested before the store is read.
  ///   - others: further reasons to wait, such as a full disk.
  ///   - name: formats a key in texts.
  public init(
    _ node: RegistryNode, live: LiveStatus?, others: [NodeWait] = [],
    name: (Fixed32) -> String = { KeyIdentifier.encode($0) }
  ) throws {
    // Check for divergence first, since the base's status counts only the signatures that agree.
    let divergence = try? node.store.read {
      try node.base.refresh()
      return try DivergenceReport(node)
    }
    base = try node.base.status()
    logs = try Log.all(node, base, live)
    (self.live, privacy) = (live, try node.knownPrivacy())
    conflicts = node.directory.map { ConflictCounts(in: $0) } ?? ConflictCounts()
    let now = live?.clock ?? node.store.context.clock()
    grantExpiries = (try? node.base.reading { try GrantExpiry.all(in: node.settings(), at: now) }) ?? []
    do { members = try node.base.members() } catch is LogError {
      members = base.writers.compactMap { writer in writer.member.map { (writer.key, $0) } }
    }
    waits = (live?.obstacles ?? []) + others + (live?.isolations ?? [])
    // Two stages read the permissions file, and `others` has the problems of the second.
    waits += (live?.processWaits ?? []).filter { !others.contains($0) }
    for index in waits.indices where [.diskLow, .diskFull].contains(waits[index].knownReason) {
      waits[index].text += StoreSpace.ending(trash: live?.copies?.trashByteCount)
      if let history = node.historySize(), history.isNotable { waits[index].text += "; " + history.advice() }
    }
    let admission = try node.admission(name)
    waits += programWaits(node, name)
    waits += divergence?.waits(otherMembers, name) ?? []
    if let text = live?.joining {
      // The usual advice, `add-writer`, would keep the member that this node replaces.
      waits.append(NodeWait(.joining, text))
    } else {
      waits += admissionWaits(admission, isRemoved: node.logState == .removed, name)
      if divergence?.isFitToVote != false { waits += membershipWaits(admission, name) }
    }
    waits += baseWaits(name) + replicationWaits(name) + [lagWait].compactMap(\.self)
    waits += logWaits(node)
    if base.isIndexer, (try? node.base.checkpoint()) != nil,
      let index = waits.firstIndex(where: { $0.knownReason == .fastForward })
    {
      waits[index].text += "; if --system was a mistake, start the node once with --system \(name(node.base.systemKey))"
    }
    if node.isMistakenForFounder {
      waits.removeAll { $0.knownReason == .recovery }
      waits.append(
        NodeWait(
          .recovery,
          NodeWait.ownKey(". That is a mistake: its log shows that it had joined an existing registry. To repair this,")
        ).asSentence)
    } else if node.isUnprovenFounder {
      waits.append(
        NodeWait(.recovery, NodeWait.ownKey(". That is a mistake if it had joined an existing registry. In that case,"))
          .asSentence)
    }
    // A fruitless DHT search alone is not reported: a registry of one node needs no peers.
    if !waits.isEmpty, let search = live?.search { waits.append(search) }
    waits += (live?.copies?.waits ?? []) + (live?.scrub?.waits(name) ?? [])
    clusterBackup = ClusterBackupStatus(node, self)
    // A node with `--backup` reports its own job, which knows the cause.
    let backup = if let job = live?.backup { job.wait(.backup) } else { clusterBackup?.wait }
    waits += [backup, live?.compaction?.wait(.compaction)].compactMap(\.self)
    waits += [live?.https?.wait(at: now)].compactMap(\.self)
    waits += try doubtWaits(node, name) + (live?.secretWaits ?? [])
    memberProblems = MemberLiveness(self).problems(name).map(\.asSentence)
    conflictProblem = problem(ofConflicts: node)
  }

  /// A conflict is a problem only at a member, and only if the members allow the operation that ends the conflict.
  private func problem(ofConflicts node: RegistryNode) -> NodeWait? {
    guard conflicts.alarming > 0, members.contains(where: { $0.key == base.localKey && !$0.member.isRemoved }),
      (try? FeatureGate(node).doubtAboutResolve() == nil) == true
    else { return nil }
    let subject = conflicts.alarming == 1 ? "1 lost write awaits" : "\(conflicts.alarming) lost writes await"
    return NodeWait(.conflict, "\(subject) a repair or a dismissal: see `registry-admin repair --dry-run`").asSentence
  }

  /// The problems for which an operator must act. Empty when the node is healthy.
  package var problems: [NodeWait] { memberProblems + waits.filter(\.isLasting) + [conflictProblem].compactMap(\.self) }

  /// The reasons for which callers should ask another node. Empty when the node is ready.
  package var obstacles: [NodeWait] {
    (memberProblems + waits).filter { wait in
      wait.severity == .stopsService || wait.knownReason == .behind
        || wait.knownReason == .notAdmitted && live?.isShutOut == true
    }
  }

  /// The verdict of ``StopCheck``; nil without a running node, which alone knows who is up.
  package func stopObjections(to member: Fixed32) -> [String]? {
    guard let live, base.info.members > 0 else { return nil }
    let indexerSets = [base.indexers, base.info.indexers.map(\.key)].filter { $0.contains(member) }
    return StopCheck(live, at: base.localKey, indexerSets: indexerSets).objections(to: member)
  }

  /// The nodes that are up and have not diverged, but are not members.
  package var candidates: [LiveStatus.Node] {
    let known = Set(
      members.filter { !$0.member.isRemoved }.map(\.key) + base.indexers + [base.localKey].compactMap(\.self))
    return base.info.members == 0
      ? [] : (live?.nodes ?? []).filter { $0.presence == .up && $0.parting == nil && !known.contains($0.key) }
  }

  /// The current members besides this node, as the running node knows them.
  var otherMembers: [LiveStatus.Node] {
    let present = Set(members.filter { !$0.member.isRemoved }.map(\.key))
    return (live?.nodes ?? []).filter { present.contains($0.key) && $0.key != base.localKey }
  }

  /// The members of which the node hears only through others.
  package var indirectMembers: [LiveStatus.Node] {
    otherMembers.filter { $0.route == .indirect || $0.route == .cutOff }
  }

  public var view: AutobaseStatus.View? { base.views.first { $0.name == RegistryView.name } }

  /// Whether all known blocks of the writers' logs are here.
  public var isSynced: Bool {
    base.info.members > 0 && base.writers.allSatisfy { $0.missing == nil && $0.announcedLength <= $0.length }
      && logs.allSatisfy { $0.isFrozen || $0.isSynced || isFinished($0) }
  }

  /// The same, except for the blocks that no connected peer has, as when a writer has left in the middle of its log.
  package var hasAllOfPeers: Bool {
    func isExhausted(_ key: Fixed32) -> Bool {
      // The store was read after the node's answer, so a log may have grown since.
      live?.exhaustedLogs[key].map { length in !logs.contains { $0.key == key && $0.length > length } } == true
    }
    return base.info.members > 0
      && base.writers.allSatisfy { writer in
        writer.missing.map { isExhausted($0.key) } != false
          && (writer.announcedLength <= writer.length || isExhausted(writer.key))
      } && logs.allSatisfy { $0.isFrozen || $0.isSynced || isFinished($0) || isExhausted($0.key) }
  }

  /// Whether a log is whole and needs no peer, since its writer was removed.
  func isFinished(_ log: Log) -> Bool {
    log.reachedLength >= log.knownLength && base.writers.contains { $0.key == log.key && $0.member?.isRemoved == true }
  }

  /// Whether everything that is stored here is final and signed.
  public var isIndexed: Bool {
    // Between two pieces of a backlog, a running node may have nothing open for a moment.
    base.wait == .nothing && base.obstacle == nil
      && (live == nil || !base.writers.contains { $0.hasWaitingEntries && $0.member?.isRemoved == false })
  }
}
