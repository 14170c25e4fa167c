import Autobase
package import ByteCoding
import Corestore
import Hypercore
package import RegistryNode

/// Deletes the hashes of the history that a node has given up (docs/internals/adr/0045). It goes by the cuts that are stored,
/// so it also takes the hashes that earlier compactions have left.
package struct HashRemoval {
  private let node: RegistryNode

  package init(_ node: RegistryNode) { self.node = node }

  /// The members for whose sake the hashes must stay: those that send no heartbeats. A JavaScript node that has slept past
  /// the cut could not catch up without the hashes.
  package func dependentMembers() throws -> [Fixed32] {
    let others = try node.members().filter { !$0.member.isRemoved && $0.key != node.localKey }.map(\.key)
    return try others.filter { try node.card(of: $0) == nil }
  }

  /// - Returns: how many hashes it deleted.
  package func carryOut() throws -> Int {
    let store = node.store
    return try store.cores().reduce(0) { count, record in
      let log = try store.get(key: record.key)
      defer { log.close() }
      guard try log.cut().start > 0, try log.userData(UserDataKey.referrer) == node.base.key.bytes else { return count }
      return try count + store.dropHashes(of: log)
    }
  }
}
