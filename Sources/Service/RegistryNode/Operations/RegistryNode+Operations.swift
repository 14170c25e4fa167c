import Autobase
public import ByteCoding
public import Registry

/// Which members know which operations.
extension RegistryNode {
  private static let confirmationsKey = "hypertools/confirmations"

  /// What this node or other members confirm about members that send no cards.
  public func confirmations() throws -> Confirmations {
    try base.local?.userData(Self.confirmationsKey).flatMap { try? Confirmations(decoding: $0) } ?? Confirmations()
  }

  /// Stores that members know operations. The running node tells the other members.
  public func confirm(_ news: Confirmations) throws {
    let known = try confirmations()
    var all = known
    all.merge(news)
    if all != known { try base.local?.setUserData(Self.confirmationsKey, all.encoded()) }
  }

  /// The members that may not know an operation, in the order of their keys. Programs other than ours crash on an
  /// unknown operation, and crash again after each start, since the operation stays in the logs.
  ///
  /// A member that the operation removes before its first log entry does not count, since it takes no part yet.
  ///
  /// - Parameter card: returns the last card of a member; by default the one in the store.
  public func membersInDoubt(
    about operation: RegistryOperation, card: ((Fixed32) throws -> NodeCard?)? = nil
  ) throws -> MembersInDoubt? {
    var withdrawn: Set<Fixed32> = []
    if case .removeWriter(let writer) = operation, let key = writer.key, base.info.pendingIndexers.contains(key) {
      withdrawn = [key]
    }
    return try membersInDoubt(about: operation.id, operation.name, except: withdrawn, card: card)
  }

  /// The members that may not know ``IndexerReplacement``.
  ///
  /// - Parameter lost: members that do not run any more.
  public func membersInDoubt(aboutReplacementOf lost: Set<Fixed32>) throws -> MembersInDoubt? {
    try membersInDoubt(about: .replaceIndexers, except: lost)
  }

  /// A program that knows an operation knows all with lower ids.
  package func membersInDoubt(
    about operation: DatabaseOperation.Common, except lost: Set<Fixed32> = [],
    card: ((Fixed32) throws -> NodeCard?)? = nil
  ) throws -> MembersInDoubt? {
    try membersInDoubt(about: operation.rawValue, operation.name, except: lost, card: card)
  }

  /// The operations about versions came together, and are the newest.
  package func membersInDoubt(
    about operation: ModelOperation.Kind, card: ((Fixed32) throws -> NodeCard?)? = nil
  ) throws -> MembersInDoubt? {
    try membersInDoubt(about: ModelOperation.Kind.noteCopies.rawValue, operation.name, except: [], card: card)
  }

  private func membersInDoubt(
    about operation: UInt64, _ name: String, except absent: Set<Fixed32>, card: ((Fixed32) throws -> NodeCard?)?
  ) throws -> MembersInDoubt? {
    guard operation >= Self.knownToAll else { return nil }
    var members = Set(base.info.indexers.map(\.key))
    do {
      members.formUnion(try self.members().filter { !$0.member.isRemoved }.map(\.key))
    } catch RegistryNodeError.membersUnknown {
      // The list of members has not arrived yet, so no member is known to be removed.
      members.formUnion(base.info.pendingIndexers)
    }
    if let localKey { members.remove(localKey) }
    members.subtract(absent)
    guard !members.isEmpty else { return nil }
    let confirmations = try confirmations()
    // No program can follow another database without knowing the operations that all of them have.
    let trustsStrangers = (try? records.definition().isRegistry) == false
    let inDoubt = try members.sorted(by: <).compactMap { member -> MembersInDoubt.Member? in
      guard !confirmations.knows(member, operation) else { return nil }
      let card = try card?(member) ?? self.card(of: member)
      return card?.operations.contains(operation) ?? trustsStrangers
        ? nil : MembersInDoubt.Member(key: member, name: card?.name)
    }
    return inDoubt.isEmpty ? nil : MembersInDoubt(operation: name, members: inDoubt)
  }

  /// Every program knows the operations with lower ids; the JavaScript workshop knows only these.
  private static let knownToAll: UInt64 = 2
}

extension RegistryOperation {
  fileprivate var name: String {
    switch self {
    case .addWriter: "add-writer"
    case .putEntry: "put-entry"
    case .removeWriter: "remove-writer"
    case .deleteEntry: "delete-entry"
    }
  }
}
