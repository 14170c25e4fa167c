import Autobase
import ByteCoding
import NodeToolKit
import RegistryNode

extension NodeReport {
  /// The present members, and the removed indexers that still vote, in the order of their names.
  func presentMembers(_ names: ShortNames) -> [(key: Fixed32, member: Member)] {
    members.filter { !$0.member.isRemoved || base.indexers.contains($0.key) }.sorted { names[$0.key] < names[$1.key] }
  }

  /// Collects the facts for the first line of the status.
  func summary(_ names: ShortNames, _ rows: StatusRows) -> HealthSummary {
    let hasWarnings = !rows[.warning].isEmpty || ReleaseCheck(self).difference != nil
    let present = presentMembers(names).map { key, _ in
      let node = liveNode(key)
      return HealthSummary.Member(
        key: key, name: names[key], isLocal: key == keys.local, isIndexer: base.indexers.contains(key),
        presence: presence(key), silence: node?.silence, voteObstacle: node?.voteObstacle,
        hasDiverged: node?.parting != nil)
    }
    return HealthSummary(
      problems: problems, waits: status.waits, hasWarnings: hasWarnings, isRunning: isRunning,
      standing: standing,
      members: present, majority: base.majority, storedWrites: storedWrites)
  }

  /// What the running node knows of a member.
  func liveNode(_ key: Fixed32) -> LiveStatus.Node? { status.live?.nodes?.first { $0.key == key } }

  /// Whether a member is up, as the node's health judges it: a silent member stays silent while it is checked again.
  func presence(_ key: Fixed32) -> NodePresence? {
    let isMissed = status.memberProblems.contains { $0.knownReason == .silent && $0.keys == [key] }
    return isMissed ? .silent : nodes.presence(key)
  }

  private var standing: HealthSummary.Standing {
    guard let (key, member) = members.first(where: { $0.key == keys.local }) else { return .stranger }
    if member.isRemoved { return .removed }
    return member.isIndexer && !base.indexers.contains(key) ? .pendingIndexer : .member
  }

  var storedWrites: HealthSummary.StoredWrites {
    if view.signedLength < view.length { return .partlyUnsigned }
    return status.isIndexed ? .signed : .unknown
  }
}
