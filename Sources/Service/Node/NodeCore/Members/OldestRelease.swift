import Registry

/// The oldest release of hypertools that may run beside this one. An older member may skip operations, and so compute
/// another view. It gets no vote, and makes the other nodes unhealthy.
package enum OldestRelease {
  package static let version = "0.6.0"
  /// The newest operation of that release.
  fileprivate static let operation = DatabaseOperation.Common.resolve

  fileprivate static func numbers(of version: some StringProtocol) -> [Int] {
    version.split(separator: ".").compactMap { Int($0) }
  }
}

extension LiveStatus.Node {
  /// Whether the node's last heartbeat shows a release before ``OldestRelease``. False for a node that sends no heartbeats,
  /// such as a JavaScript member.
  package var runsOldRelease: Bool {
    // A node in stages reports an old stage `order` as the reason why it cannot vote.
    if voteObstacle?.reason == NodeStatus.Reason.oldRelease.rawValue { return true }
    // A program that embeds a node may name no release, so only its operations show its age.
    if operations?.contains(OldestRelease.operation.rawValue) == false { return true }
    return runsRelease(before: OldestRelease.version)
  }

  package func runsRelease(before version: String) -> Bool {
    guard let words = software?.split(separator: " "), words.count > 1, words[0] == "hypertools" else { return false }
    let numbers = OldestRelease.numbers(of: words[1])
    return !numbers.isEmpty && numbers.lexicographicallyPrecedes(OldestRelease.numbers(of: version))
  }
}
