public import CompactEncoding
import Hyperbee
import IndexEncoder

/// The records that differ between two versions of a database, in the order of their collections and keys.
///
/// A record that was changed and changed back does not differ. Index keys are skipped.
public struct DifferenceIterator {
  /// A record that differs.
  public struct Difference: Sendable, Hashable {
    /// The full name of the collection.
    public let collection: String
    /// The record in the first version; nil when that version lacks it.
    public let left: Value?
    /// The record in the second version; nil when that version lacks it.
    public let right: Value?
  }

  private let schema: DatabaseSchema
  private var differences: DiffIterator

  init(_ schema: DatabaseSchema, _ differences: DiffIterator) {
    self.schema = schema
    self.differences = differences
  }

  /// Returns the next difference; nil at the end.
  public mutating func next() throws -> Difference? {
    while let found = try differences.next() {
      guard let key = found.left?.key ?? found.right?.key, found.left?.value != found.right?.value else { continue }
      var reader = IndexKeyReader(key)
      guard let id = try? reader.uint(), let position = schema.identifiers[id] else { continue }
      let plan = schema.collections[position]
      func record(_ entry: Hyperbee.Entry?) throws -> Value? {
        guard let value = entry?.value else { return Optional.none }
        return .object(try plan.decode(key: key, value: value).record)
      }
      let difference = Difference(collection: plan.name, left: try record(found.left), right: try record(found.right))
      // The same record has other bytes after it was written at a later version.
      if difference.left != difference.right { return difference }
    }
    return nil
  }

  /// Returns all remaining differences.
  public consuming func collect() throws -> [Difference] {
    var all: [Difference] = []
    while let difference = try next() { all.append(difference) }
    return all
  }
}

extension HyperDB {
  /// The records that differ between two versions of the underlying bee. Pending changes are ignored.
  public func differences(from left: UInt64, to right: UInt64) throws -> DifferenceIterator {
    let view = try readable()
    return DifferenceIterator(schema, try view.at(left).diff(view.at(right)))
  }
}
