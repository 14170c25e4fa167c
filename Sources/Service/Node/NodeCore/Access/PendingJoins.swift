import Autobase
package import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Registry

/// The nodes that have used an invitation of this node, but are not members yet.
///
/// A pending node is added when its heartbeat shows that it runs. A member that never starts would block, for all other
/// members, the operations that it may not know.
package struct PendingJoins {
  /// The name of the list in the user data of the local log.
  private static let storedName = "hypertools/newcomers"
  private let node: RegistryNode

  package init(_ node: RegistryNode) { self.node = node }

  /// The keys of the pending nodes.
  package func all() throws -> [Fixed32] {
    let emptyList: [UInt8] = [0]
    let bytes = try node.base.local?.userData(Self.storedName) ?? emptyList
    var reader = Reader(bytes.span.bytes)
    return try reader.array(minimumSize: 32)
  }

  /// Takes a node off the list.
  package func forget(_ key: Fixed32) throws { try save(all().filter { $0 != key }) }

  /// Records a node as pending.
  ///
  /// - Throws: what would keep the node from being added now, so that its operator learns of the obstacle.
  package func expect(_ key: Fixed32, isPlain: Bool, card heartbeat: ((Fixed32) throws -> NodeCard?)?) throws {
    _ = try addition(of: key, isPlain: isPlain, heartbeat)
    try save(all().filter { $0 != key } + [key])
  }

  /// Adds the pending nodes that are up as members.
  ///
  /// - Returns: for each node that is up, nil if it is no longer pending, or why it cannot be added yet.
  package func add(card heartbeat: @escaping (Fixed32) -> NodeCard?, where isUp: (Fixed32) -> Bool) -> [String?] {
    guard node.decision(for: .housekeeping) == .append else { return [] }
    // If the list cannot be read, no node is added now. The list stays, and the next call reads it again.
    guard let pending = try? all() else { return [] }
    return pending.filter(isUp).map { key in
      do {
        try addIfStillInvited(key, heartbeat)
        return nil
      } catch {
        return "Cannot add the invited node \(KeyIdentifier.encode(key)) yet: \(RegistryFailure(error))"
      }
    }
  }

  /// Takes a node off the list and adds it as a member. Both are one transaction, so a refused node stays pending.
  private func addIfStillInvited(_ key: Fixed32, _ heartbeat: @escaping (Fixed32) -> NodeCard?) throws {
    try node.store.write {
      try node.base.advance()
      try forget(key)
      guard let invitation = try Invitations(of: node).items.last(where: { $0.user == key }) else { return }
      let isMemberAlready = try node.base.member(key)?.isRemoved == false
      if isMemberAlready { return }
      try node.append(addition(of: key, isPlain: invitation.isPlain, heartbeat), as: .housekeeping)
    }
  }

  /// The operations that add a node, checked like any other change of the members.
  private func addition(
    of key: Fixed32, isPlain: Bool, _ heartbeat: ((Fixed32) throws -> NodeCard?)?
  ) throws -> [FeatureGate.Admitted] {
    let check = MemberCheck(node) { LiveStatus.Node(key: $0, card: try heartbeat?($0)) }
    let operations = try check.operations(isPlain ? .addPlain : .add, key)
    return try operations.map(FeatureGate(node, card: heartbeat).admit)
  }

  private func save(_ keys: [Fixed32]) throws {
    let bytes = keys.isEmpty ? nil : Writer.bytes { $0.array(keys) }
    try node.base.local?.setUserData(Self.storedName, bytes)
  }
}
