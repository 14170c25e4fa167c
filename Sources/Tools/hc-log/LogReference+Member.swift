import Corestore
import Hypercore
import HypercoreCrypto
import RegistryNode
import StoreToolKit
import ToolKit

extension LogReference {
  /// Calls `find` with this reference, or, if no log has this name, with the key of the node that is called so.
  func orMember<R>(at location: StoreLocation, _ find: (LogReference) throws -> R) throws -> R {
    do { return try find(self) } catch let error as ToolError where error.status == .negative && key == nil {
      let names = StoredNodeNames.all(in: try location.open(isReadOnly: true))
      let keys = StoredNodeNames.keys(called: text, among: names)
      guard keys.count <= 1 else {
        let distinct = StoredNodeNames.distinct(names)
        throw ToolError(
          .usage, "the name \(text) is ambiguous: \(keys.count) nodes have that name",
          hint: "give one of these names instead: " + keys.compactMap { distinct[$0] }.joined(separator: ", "))
      }
      guard let member = keys.first.flatMap({ LogReference(argument: KeyIdentifier.encode($0)) }) else { throw error }
      return try find(member)
    }
  }
}
