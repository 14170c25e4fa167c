import Autobase
public import ByteCoding
public import Registry

/// Which members know which operations.
extension RegistryNode {
  private static let confirmationsKey = "hypertools/confirmations"

  /// What this node or other members confirm about members that send no heartbeats.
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
  /// - Parameter card: returns a member's last heartbeat; by default the stored one.
  public func membersInDoubt(
    about operation: RegistryOperation, card: ((Fixed32) throws -> NodeCard?)? = nil
  ) throws -> MembersInDoubt? {
    try FeatureGate(self, card: card).doubt(about: DatabaseOperation(operation))
  }

  /// The members that may not know ``IndexerReplacement``.
  ///
  /// - Parameter lost: members that do not run any more.
  public func membersInDoubt(aboutReplacementOf lost: Set<Fixed32>) throws -> MembersInDoubt? {
    try FeatureGate(self, except: lost).doubt(about: .replaceIndexers([], systemKey: Fixed32(), systemLength: 0))
  }
}

extension DatabaseOperation {
  fileprivate init(_ operation: RegistryOperation) {
    self =
      switch operation {
      case .addWriter(let writer): .addWriter(writer.bytes)
      case .putEntry(let entry): .change(Change(.put, .entries, entry.value))
      case .removeWriter(let writer): .removeWriter(writer.bytes)
      case .deleteEntry(let key): .change(Change(.delete, .entries, RegistryView.key(key.name)))
      }
  }
}
