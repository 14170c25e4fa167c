import CompactEncoding
package import Definitions
package import JSON

extension Change {
  /// The put or delete that makes a record as it is wanted, if it is still as it was seen. Nil stands for no record.
  init(restoring wanted: Value?, over seen: Value?, in collection: RecordCollection) {
    self.init(wanted == .none ? .delete : .put, collection, wanted ?? seen ?? .null, if: .init(seen))
  }

  /// A line for `rpc-call --batch write`.
  package static func request(_ changes: [Change]) throws -> JSON {
    ["changes": .array(try changes.map { try $0.json() })]
  }
}

extension Change.Condition {
  init(_ record: Value?) { self = record.map(Self.unchanged) ?? .absent }
}
