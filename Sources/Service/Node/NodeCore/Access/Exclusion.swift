import Autobase
package import ByteCoding
import Corestore
import Hypercore
import Registry

/// How a private cluster has turned a node away. It is stored beside the node's own log, so a node that is restored from the
/// backup starts without it.
package enum Exclusion: UInt8 {
  /// The node is no member, and knows that.
  case stranger
  /// The node's view lists it as a member, because the removal never reached it.
  case removed

  fileprivate static let storedName = "hypertools/turned-away"

  /// Nil for an only indexer: no cluster is left that could turn it away.
  static func of(_ base: Autobase) throws -> Exclusion? {
    guard let local = base.local, base.activeIndexers != [local.key] else { return nil }
    return try stored(in: base)
  }

  fileprivate static func stored(in base: Autobase) throws -> Exclusion? {
    try base.local?.userData(storedName)?.first.flatMap { Exclusion(rawValue: $0) }
  }
}

/// A node is *excluded* when it knows that a private cluster no longer sends it changes. It would never learn of a
/// revocation, so it honours none of the cluster's grants.
extension RegistryNode {
  /// Whether the node was turned away, or is a removed member that has no grant to follow as a read-only node. This
  /// matters only in a private database.
  package func isExcluded() throws -> Bool {
    guard let localKey, !isOnlyIndexer else { return false }
    if try Exclusion.of(base) != nil { return true }
    guard try base.member(localKey)?.isRemoved == true else { return false }
    let now = store.context.clock()
    return try !settings().holders().flatMap(\.grants).contains {
      $0.credential == serverKeyPair?.publicKey && $0.lapse(at: now) == nil
    }
  }

  /// Stores the cluster's last answer to this node, for the node's next run, its other stages and the tools on its store.
  package func note(_ exclusion: Exclusion?) throws {
    guard try Exclusion.stored(in: base) != exclusion, !store.isWrittenByOthers else { return }
    try store.write { try base.local?.setUserData(Exclusion.storedName, exclusion.map { [$0.rawValue] }) }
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
