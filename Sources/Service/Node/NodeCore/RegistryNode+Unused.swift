import Autobase
import Corestore
import Hyperbee
import Hypercore
import Registry

extension RegistryNode {
  /// A longer view counts as written to. Schemas and grants alone take far fewer blocks.
  private static let longestUnusedView: UInt64 = 256

  /// Whether this node has created its database, and the database has never had another member or a record, and
  /// the store holds nothing else.
  package func isUnused() throws -> Bool {
    guard localKey == base.key, !base.isRecovering, try members().allSatisfy({ $0.key == localKey }) else {
      return false
    }
    let length = records.bee.version
    guard length <= Self.longestUnusedView, try !hasOtherLogs() else { return false }
    // The key of a record begins with the id of its collection. Block 0 is the header.
    let collections = try records.definition().allCollections.map(\.id)
    return try !(1..<length).contains { block in
      try records.bee.get(sequence: block).key.first.map { collections.contains(UInt64($0)) } == true
    }
  }

  /// Whether the store has blocks outside the node's own log and its views, as in a log of `hc-log append` or in a drive.
  package func hasOtherLogs() throws -> Bool {
    let own = try base.status().views.map(\.key) + [base.key]
    return try store.cores().contains {
      try !own.contains($0.key) && store.get(key: $0.key, isReadOnly: true).length > 0
    }
  }
}
