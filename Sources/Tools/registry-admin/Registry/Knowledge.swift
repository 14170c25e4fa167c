import CompactEncoding
import Registry
import RegistryNode

extension RegistryNode {
  /// Refuses an operation that could crash the programs of other members.
  ///
  /// - Parameters:
  ///   - lost: a member that does not run any more.
  ///   - directory: the store's folder. If no node has ever run on it, no other member has the registry's logs, and
  ///     nothing is refused.
  func requireKnown(_ operation: RegistryOperation, except lost: Fixed32? = nil, directory: String) throws {
    guard NodeLock.wasTaken(directory: directory), var doubt = try membersInDoubt(about: operation) else { return }
    doubt.members.removeAll { $0.key == lost }
    if !doubt.members.isEmpty { throw doubt }
  }
}
