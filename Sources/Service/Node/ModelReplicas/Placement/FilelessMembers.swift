import Autobase
import ByteCoding
import HypercoreCrypto
import NodeCore

/// The indexers that run another program, when the other members are too few for the replicas of a version.
///
/// Such a member has written to its log, has never sent a heartbeat, and was confirmed instead (ADR 22). A hypertools
/// node looks the same only if it was confirmed by hand and has met no other node: its last heartbeat counts while it is down.
struct FilelessMembers: CustomStringConvertible {
  private let voters: [Fixed32]
  private let needed: Int
  private let possible: Int

  /// Nil if a version can get enough replicas.
  ///
  /// - Parameter hasCard: whether a heartbeat of a member has ever arrived.
  init?(at node: RegistryNode, _ gate: FeatureGate, hasCard: (Fixed32) -> Bool) throws {
    let members = try node.members().filter { !$0.member.isRemoved }
    var fileless = members.filter { $0.key != node.localKey && $0.member.length > 0 && !hasCard($0.key) }
    guard !fileless.isEmpty else { return nil }
    let inDoubt = try gate.doubtAboutPlainCalls()?.members.map(\.key) ?? []
    fileless.removeAll { inDoubt.contains($0.key) }
    // A vote that is being taken away still counts, but soon will not.
    let indexerCount = min(node.base.info.indexers.count, members.count { $0.member.isIndexer })
    voters = fileless.filter(\.member.isIndexer).map(\.key)
    needed = ReplicaHolders.needed(among: indexerCount)
    possible = members.count - fileless.count
    guard possible < needed else { return nil }
  }

  var description: String {
    let keys = voters.map { KeyIdentifier.encode($0) }
    let (subject, vote) =
      keys.count == 1
      ? ("has sent no heartbeat, so it", "its vote") : ("have sent no heartbeat, so each", "the vote of each")
    return "too few members can store files: a version needs \(needed) replicas, but can get only \(possible). "
      + "\(keys.joined(separator: ", ")) \(subject) either runs software that stores no files (such as a "
      + "JavaScript member) or has never connected to a node. Add members with --drives until they are the "
      + "majority, or remove \(vote) with "
      + "`registry-admin add-writer --no-vote \(keys.count == 1 ? keys[0] : "KEY")`"
  }
}
