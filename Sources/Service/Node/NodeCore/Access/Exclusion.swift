import Autobase
package import ByteCoding
import Corestore
import Hypercore
import Registry

/// A node is *excluded* when it knows that a private cluster no longer sends it changes. It would never learn of a
/// revocation, so it honours none of the cluster's grants.
extension RegistryNode {
  /// The local key of the node that was turned away. A node that is restored from its backup has another key.
  private static let turnedAwayKey = "hypertools/turned-away"

  /// Whether the node was turned away, or is a removed member that has no grant to follow as a read-only node. This
  /// matters only in a private database.
  package func isExcluded() throws -> Bool {
    guard let localKey, !isOnlyIndexer else { return false }
    if try wasTurnedAway() { return true }
    guard try base.member(localKey)?.isRemoved == true else { return false }
    let now = store.context.clock()
    return try !settings().holders().flatMap(\.grants).contains {
      $0.credential == serverKeyPair?.publicKey && $0.lapse(at: now) == nil
    }
  }

  private func wasTurnedAway() throws -> Bool { try localKey != nil && kept(Self.turnedAwayKey) == localKey }

  /// Stores the cluster's last answer to this node, for the node's next run, its other stages and the tools on its store.
  package func note(isTurnedAway: Bool) throws {
    guard let localKey, try wasTurnedAway() != isTurnedAway, !store.isWrittenByOthers else { return }
    try store.write { try keep(isTurnedAway ? localKey : Fixed32(), as: Self.turnedAwayKey) }
  }

  /// The other members that have never sent a heartbeat, such as JavaScript nodes. They ignore the privacy setting.
  ///
  /// - Parameter live: the running node's status, which has a heartbeat before the store does.
  package func membersIgnoringPrivacy(_ live: LiveStatus?) throws -> [Fixed32] {
    try members().filter { key, member in
      try !member.isRemoved && key != localKey && card(of: key)?.contact == nil
        && live?.nodes?.first { $0.key == key }?.isPrivate == nil
    }.map(\.key)
  }
}
