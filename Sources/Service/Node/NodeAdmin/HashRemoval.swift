import Autobase
package import ByteCoding
import Corestore
import Hypercore
package import RegistryNode

/// Deletes the hashes of the history that a node has given up (docs/internals/adr/0045). It goes by the cuts that are stored,
/// so it also takes the hashes that earlier compactions have left.
package struct HashRemoval {
  /// A member that could not catch up without the hashes, if it slept past the cut.
  package struct DependentMember {
    package let key: Fixed32
    package let name: String?
    /// Nil if the member sends no heartbeats, as a JavaScript node.
    package let software: String?
  }

  private let node: RegistryNode

  package init(_ node: RegistryNode) { self.node = node }

  /// The members for whose sake the hashes must stay.
  package func dependentMembers() throws -> [DependentMember] {
    try node.members().filter { !$0.member.isRemoved && $0.key != node.localKey }.compactMap { key, _ in
      let card = try node.card(of: key)
      guard NodeRelease(software: card?.software)?.returnsWithoutHashes != true else { return nil }
      return DependentMember(key: key, name: card?.name.description, software: card?.software)
    }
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
