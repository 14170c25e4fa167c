import Autobase
package import ByteCoding
import Corestore

/// A change of the indexers moves the views of every member to new cores. That writes little (ADR 57), but a member whose disk
/// is full cannot do it, and then signs nothing.
extension MemberCheck {
  /// The members whose disks are full, by their heartbeats.
  package func membersWithoutRoom() throws -> [Fixed32] {
    try presentMembers().filter { key in
      guard key != node.localKey else { return node.directory.flatMap(Room.shortage) != nil }
      return try !isSilent(key) && known(key)?.voteObstacle?.reason == NodeStatus.Reason.diskFull.rawValue
    }
  }

  /// The members whose release copies the views, and does not say whether its disk has the room.
  package func membersThatCopyViews() throws -> [Fixed32] {
    try presentMembers().filter { try NodeRelease(software: known($0)?.software)?.sharesViews == false }
  }

  /// Why a change must wait until disks have room.
  ///
  /// - Parameter indexers: the indexers after the change.
  func refusalForLackOfRoom(among indexers: [Fixed32], _ key: Fixed32) throws -> MemberRefusal? {
    let full = try membersWithoutRoom().filter(indexers.contains)
    let quorum = Quorum(.after, indexers) { !full.contains($0) && ($0 == node.localKey || !isSilent($0)) }
    guard !full.isEmpty, !quorum.isReached else { return nil }
    return MemberRefusal(.noRoom(full, needed: quorum.needed), key)
  }

  private func presentMembers() throws -> [Fixed32] { try node.members().filter { !$0.member.isRemoved }.map(\.key) }
}
