import Autobase
import ByteCoding
import Conflicts
import Hypercore
import Models
import NodeAdmin
import Registry
import RegistryNode
import ToolKit

/// What the node of a store has, after it was asked to catch up with a majority.
struct CaughtUpNode {
  /// Why the node may lack signed writes, if waiting can help.
  let obstacle: FreshRead.Obstacle?
  /// The lengths of the members' logs, signed or not.
  let lengths: VectorClock
  let viewLength: UInt64
  private let isUnconfirmed: Bool
  private let silentCount: Int

  init(_ member: StoreMember) throws {
    let live = member.isRunning ? member.live() : nil
    let found = try FreshRead.perform(on: member.node.store, directory: member.directory, live: live, isForced: false)
    isUnconfirmed = found == .unsupported
    obstacle = isUnconfirmed ? nil : found
    let (lengths, viewLength) = try member.current { node in
      var lengths = VectorClock()
      for (key, member) in try node.members() where !member.isRemoved { lengths[key] = member.length }
      // The stage that takes calls may be ahead of the one that orders them.
      if let own = node.base.local, lengths[own.key] != nil { lengths[own.key] = own.length }
      return (lengths, try node.base.view(RegistryView.name).length)
    }
    (self.lengths, self.viewLength) = (lengths, viewLength)
    silentCount = (live?.nodes ?? []).count { $0.presence == .silent && lengths[$0.key] != nil }
  }

  /// Tells which writes the node may lack although there is no ``obstacle``.
  func warn() {
    if isUnconfirmed { Messages.warning("this node's state may be stale: \(FreshRead.Obstacle.unsupported.rawValue)") }
    guard silentCount > 0 else { return }
    Messages.warning(
      "\(counted(silentCount, "member is", "members are")) down or cut off, so this node may lack recent "
        + "writes; the undo may erase such a write if it set a record to the same value as the load did")
  }
}
