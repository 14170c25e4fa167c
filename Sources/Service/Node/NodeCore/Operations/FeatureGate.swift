import Autobase
package import ByteCoding
package import Definitions
import HypercoreCrypto
import Registry

/// The one way by which operations get into a node's log. It refuses those that a member may not know: programs other than
/// ours crash on them, and again after each start, since they stay in the logs (ADR 22).
///
/// It remembers its findings, so make one for each transaction.
package final class FeatureGate {
  /// An operation that the gate has allowed.
  package struct Admitted {
    package let operation: DatabaseOperation
    fileprivate init(_ operation: DatabaseOperation) { self.operation = operation }
  }

  /// Whether to refuse nothing: the caller decides for itself, or no other node has ever had the logs.
  package var isOpen = false
  private let node: RegistryNode
  private let card: ((Fixed32) throws -> NodeCard?)?
  private let lost: Set<Fixed32>
  private var found: [UInt64: [MembersInDoubt.Member]] = [:]

  /// - Parameters:
  ///   - lost: members that do not run any more.
  ///   - card: returns a member's last heartbeat, which may be newer than the stored one.
  package init(_ node: RegistryNode, except lost: Set<Fixed32> = [], card: ((Fixed32) throws -> NodeCard?)? = nil) {
    (self.node, self.lost, self.card) = (node, lost, card)
  }

  /// Clears the cached findings. Call it when the members may have changed.
  package func forget() { found = [:] }

  /// - Throws: ``MembersInDoubt``.
  package func admit(_ operation: DatabaseOperation) throws -> Admitted {
    try doubt(about: operation).map { throw $0 }
    return Admitted(operation)
  }

  package func doubt(about operation: DatabaseOperation) throws -> MembersInDoubt? {
    guard !isOpen, let (id, name) = Self.requirement(of: operation) else { return nil }
    // A member that came after the first setting must not stand in the way of a revocation.
    if case .configure(let change) = operation, change.action == .remove, try node.settings().stamp() != nil {
      return nil
    }
    var members = try found[id] ?? members(unsureOf: id)
    found[id] = members
    // A member that is removed before its first log entry takes no part yet.
    if case .removeWriter(let bytes) = operation, let key = Fixed32(bytes), (try? node.base.member(key))?.length == 0 {
      members.removeAll { $0.key == key }
    }
    return members.isEmpty ? nil : MembersInDoubt(operation: name, members: members)
  }

  /// The members that may not know the newest operation. A program that knows one knows all with lower ids.
  package func doubtAboutAll() throws -> MembersInDoubt? { try doubt(about: .forgetRefusals([])) }

  /// The members that may not know all operations of release 0.6.0, of which `resolve` is the last.
  package func doubtAboutResolve() throws -> MembersInDoubt? {
    try doubt(about: .resolve(ConflictID(writes: [], names: []), message: []))
  }

  package func doubtAboutSettings() throws -> MembersInDoubt? {
    try doubt(about: .configure(SettingOperation(.set, [])))
  }

  /// Whether all members support deletions that use the trash and keep concurrent changes.
  package func allKnowTrash() throws -> Bool { try doubt(about: Self.trash) == nil }

  private static let trash = DatabaseOperation.model(.emptyTrash(name: "", time: 0))

  /// The members that may not support the operations of ordinary writes, and so cause those to be refused.
  package func doubtAboutPlainCalls() throws -> MembersInDoubt? {
    try doubt(about: isRegistry ? .model(.noteCopies([])) : .reindex)
  }

  private var isRegistry: Bool { (try? node.newestDefinition().isRegistry) != false }

  /// The id that members must know; nil for what the JavaScript workshop knows, and for what a definition declares.
  private static func requirement(of operation: DatabaseOperation) -> (id: UInt64, name: String)? {
    func common(_ id: DatabaseOperation.Common) -> (UInt64, String) { (id.rawValue, id.name) }
    switch operation {
    case .change(let change) where change.deletedModel != nil:
      return (RegistryOperation.deleteEntry(EntryName("")).id, "delete-entry")
    case .addWriter, .change, .program: return nil
    case .addPlainWriter: return common(.addPlainWriter)
    case .removeWriter: return common(.removeWriter)
    case .replaceIndexers: return common(.replaceIndexers)
    case .write: return common(.write)
    case .edit: return common(.edit)
    case .mergeEdit: return common(.mergeEdit)
    case .eraseReplies: return common(.eraseReplies)
    case .forgetRefusals: return common(.forgetRefusals)
    case .configure: return common(.configure)
    // The second format came with `extend`.
    case .setSchema(_, let text):
      return (
        Definition.isOfFirstFormat(text) ? DatabaseOperation.Common.setSchema.rawValue : common(.extend).0,
        common(.setSchema).1
      )
    case .extend: return common(.extend)
    case .drop: return common(.drop)
    case .resolve: return common(.resolve)
    case .reindex: return common(.reindex)
    case .once: return common(.once)
    case .rewrite: return common(.rewrite)
    // Model operations were released in groups, so require the last id of the group.
    case .model(let operation):
      let last: ModelOperation.Kind =
        operation.kind.rawValue < ModelOperation.Kind.asSeen.rawValue ? .noteCopies : .showMain
      return (max(last.rawValue, operation.kind.rawValue), operation.kind.name)
    }
  }

  private func members(unsureOf id: UInt64) throws -> [MembersInDoubt.Member] {
    var members = Set(node.base.info.indexers.map(\.key))
    do {
      members.formUnion(try node.members().filter { !$0.member.isRemoved }.map(\.key))
    } catch RegistryNodeError.membersUnknown {
      // The list of members has not arrived yet, so no member is known to be removed.
      members.formUnion(node.base.info.pendingIndexers)
    }
    members = members.filter { $0 != node.localKey && !lost.contains($0) }
    guard !members.isEmpty else { return [] }
    var confirmations = try node.confirmations()
    // A node adopts the indexers' confirmations only when it renews its own card, and a new member may write before that.
    for indexer in node.base.info.indexers where indexer.key != node.localKey {
      if let card = try card?(indexer.key) ?? node.card(of: indexer.key) { confirmations.merge(card.confirmations) }
    }
    return try members.sorted(by: <).compactMap { member in
      guard !confirmations.knows(member, id) else { return nil }
      let card = try card?(member) ?? node.card(of: member)
      // No program can follow another database without knowing the operations that all of them had from the start.
      let isKnown = card?.operations.contains(id) ?? (!isRegistry && id < DatabaseOperation.Common.once.rawValue)
      return isKnown ? nil : MembersInDoubt.Member(key: member, name: card?.name)
    }
  }
}
