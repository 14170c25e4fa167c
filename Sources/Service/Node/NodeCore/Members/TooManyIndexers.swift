import Autobase
import ByteCoding
package import Registry

/// Why a writer was not added. The work for each signed change grows much faster than the number of indexers.
///
/// Only the node that appends the operation refuses it. `apply` takes it from any other, as JavaScript nodes do, so a
/// registry can have more indexers. It can then still lose and replace them.
package struct TooManyIndexers: Sendable, CustomStringConvertible {
  package static let limit = 11

  /// The number of indexers before the change, with those that have not written yet.
  let count: Int

  package var description: String { "the registry has \(count) indexers, and the limit is \(Self.limit)" }

  package var remedy: String {
    "remove one first, or replace it with `registry-admin rotate`; `registry-admin add-writer --no-vote KEY` adds a "
      + "writer that is not an indexer, and a node that only reads need not be added"
  }

  /// Nil unless the operations, in this order, raise the number of indexers above the limit.
  package init?(after operations: [RegistryOperation], in node: RegistryNode) throws {
    var indexers = Set(try node.members().filter { $0.member.isIndexer && !$0.member.isRemoved }.map(\.key))
    let before = indexers.count
    for operation in operations {
      if case .addWriter(let writer) = operation, let key = writer.key { indexers.insert(key) }
      if case .removeWriter(let writer) = operation, let key = writer.key { indexers.remove(key) }
    }
    guard indexers.count > max(before, Self.limit) else { return nil }
    count = indexers.count - 1
  }
}
