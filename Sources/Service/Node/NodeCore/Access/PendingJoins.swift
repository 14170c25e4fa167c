import Autobase
package import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Registry

/// The nodes that have used an invitation of this node, but are not members yet. Each is added when its card shows that
/// it runs: a member that never starts would block, for all others, the operations that it may not know.
package struct PendingJoins {
  private static let storedName = "hypertools/newcomers"
  private let node: RegistryNode

  package init(_ node: RegistryNode) { self.node = node }

  package func all() throws -> [Fixed32] {
    let bytes = try node.base.local?.userData(Self.storedName) ?? [0]
    var reader = Reader(bytes.span.bytes)
    return try reader.array(minimumSize: 32)
  }

  package func forget(_ key: Fixed32) throws { try save(all().filter { $0 != key }) }

  /// Records a node as pending.
  ///
  /// - Throws: what would keep the node from being added now, so that its operator learns of it.
  package func expect(_ key: Fixed32, isPlain: Bool, card: ((Fixed32) throws -> NodeCard?)?) throws {
    _ = try addition(of: key, isPlain: isPlain, card)
    try save(all().filter { $0 != key } + [key])
  }

  /// Adds the pending nodes that are up as members.
  ///
  /// - Returns: for each node that is up, nil if it is no longer pending, or why it cannot be added yet.
  package func add(card: @escaping (Fixed32) -> NodeCard?, where isUp: (Fixed32) -> Bool) -> [String?] {
    guard node.decision(for: .housekeeping) == .append else { return [] }
    return ((try? all()) ?? []).filter(isUp).map { key in
      do {
        try node.store.write {
          try node.base.advance()
          try forget(key)
          guard let item = try Invitations(of: node).items.last(where: { $0.user == key }),
            try node.base.member(key)?.isRemoved != false
          else { return }
          try node.append(addition(of: key, isPlain: item.isPlain, card), as: .housekeeping)
        }
        return nil
      } catch {
        return "I cannot add the invited node \(KeyIdentifier.encode(key)) yet: \(RegistryFailure(error))"
      }
    }
  }

  private func addition(
    of key: Fixed32, isPlain: Bool, _ card: ((Fixed32) throws -> NodeCard?)?
  ) throws -> [FeatureGate.Admitted] {
    let check = MemberCheck(node) { LiveStatus.Node(key: $0, card: try card?($0)) }
    return try check.operations(isPlain ? .addPlain : .add, key).map(FeatureGate(node, card: card).admit)
  }

  private func save(_ keys: [Fixed32]) throws {
    try node.base.local?.setUserData(Self.storedName, keys.isEmpty ? nil : Writer.bytes { $0.array(keys) })
  }
}
