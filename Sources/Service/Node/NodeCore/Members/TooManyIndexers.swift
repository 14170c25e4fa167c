import Autobase
import ByteCoding
package import Registry

/// The refusal of an indexer beyond the limit. There is a limit because the work for each signed change grows much faster
/// than the number of indexers.
///
/// Only the node that appends an operation checks the limit. `apply` takes the operation from any other node, as
/// JavaScript nodes do, so a registry can have more indexers. Such a registry can still lose and replace indexers.
package struct TooManyIndexers: Sendable, CustomStringConvertible {
  package static let limit = 11

  /// The number of indexers before the change, including the indexers that have not written yet.
  let count: Int

  package var description: String { "the registry has \(count) indexers, and the limit is \(Self.limit)" }

  package var remedy: String {
    "remove an indexer first, or replace one with `registry-admin rotate`. To add a writer that is not an "
      + "indexer, run `registry-admin add-writer --no-vote KEY`. A node that only reads does not have to be added"
  }

  /// The refusal of these operations, or nil unless they, in this order, raise the number of indexers above the limit.
  package init?(after operations: [RegistryOperation], in node: RegistryNode) throws {
    var indexers = Set(try node.members().filter { $0.member.isIndexer && !$0.member.isRemoved }.map(\.key))
    let countBefore = indexers.count
    for operation in operations {
      if case .addWriter(let writer) = operation, let key = writer.key { indexers.insert(key) }
      if case .removeWriter(let writer) = operation, let key = writer.key { indexers.remove(key) }
    }
    let isAboveLimit = indexers.count > Self.limit
    let hasGrown = indexers.count > countBefore
    guard isAboveLimit, hasGrown else { return nil }
    count = indexers.count - 1
  }
}
