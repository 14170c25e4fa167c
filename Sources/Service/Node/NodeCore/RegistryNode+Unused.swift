import Autobase
import Hyperbee
import Hypercore
import Registry

extension RegistryNode {
  /// A longer view counts as written to. Schemas and grants alone take far fewer blocks.
  private static let longestUnusedView: UInt64 = 256

  /// Whether this node has created its database, and the database has never had another member or a record.
  package func isUnused() throws -> Bool {
    guard localKey == base.key, !base.isRecovering, try members().allSatisfy({ $0.key == localKey }) else {
      return false
    }
    let length = records.bee.version
    guard length <= Self.longestUnusedView else { return false }
    // The key of a record begins with the id of its collection. Block 0 is the header.
    let collections = try records.definition().allCollections.map(\.id)
    return try !(1..<length).contains { block in
      try records.bee.get(sequence: block).key.first.map { collections.contains(UInt64($0)) } == true
    }
  }
}
