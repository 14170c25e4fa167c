import Autobase
package import ByteCoding
import Corestore

/// The checks of disk space. A change of the indexers moves the views of every member to new cores. The move writes little
/// (ADR 57), but a member whose disk is full cannot make the move, and then signs nothing.
extension MemberCheck {
  /// The members whose disks are full. Other members tell that in their heartbeats.
  package func membersWithoutRoom() throws -> [Fixed32] {
    try presentMembers().filter { key in
      if key == node.localKey { return node.directory.flatMap(Room.shortage) != nil }
      guard !isSilent(key) else { return false }
      return try known(key)?.voteObstacle?.reason == NodeStatus.Reason.diskFull.rawValue
    }
  }

  /// The reason why a change must wait until disks have room, or nil if it need not.
  ///
  /// - Parameter indexers: the indexers after the change.
  func refusalForLackOfRoom(among indexers: [Fixed32], _ key: Fixed32) throws -> MemberRefusal? {
    let full = try membersWithoutRoom().filter(indexers.contains)
    let quorum = Quorum(.after, indexers) { !full.contains($0) && mayBeUp($0) }
    guard !full.isEmpty, !quorum.isReached else { return nil }
    return MemberRefusal(.noRoom(full, needed: quorum.needed), key)
  }

  /// The keys of the members that are not removed.
  private func presentMembers() throws -> [Fixed32] { try node.members().filter { !$0.member.isRemoved }.map(\.key) }
}
