import Autobase
import ByteCoding
import Conflicts
import Hypercore
import NodeAdmin
import RegistryNode

extension NodeProcess {
  func signedOrder() throws -> StoredSignedOrder { try StoredSignedOrder(store, .init(node.base)) }

  /// The plan of `compact`; nil if there is nothing to delete.
  ///
  /// - Parameter isForced: false to stop before the history that conflicts and members still need, as the schedule does.
  func compaction(keeping changeCount: UInt64, isForced: Bool) throws -> Compaction? {
    guard !isForced else {
      let plan = try Compaction(node, keeping: changeCount)
      owner.world.forcedCut = max(owner.world.forcedCut, plan?.cut.start ?? 0)
      return plan
    }
    // The command waits for a new heartbeat of each member.
    let heard = owner.world.running.filter { !$0.isPaused && owner.world.network.reaches($0.index, owner.index) }
    func isUp(_ key: Fixed32) -> Bool {
      key == node.localKey || self.isUp(key) && heard.contains { $0.localKey == key }
    }
    var index = ConflictIndex()
    let search = HoldSearch(try signedOrder())
    let holds = try search.holdsOfConflicts(&index, isUp: isUp) + search.holdsOfMembers(isUp: isUp)
    return try Compaction(node, keeping: changeCount, statesFrom: holds.map(\.viewLength).min())
  }
}
