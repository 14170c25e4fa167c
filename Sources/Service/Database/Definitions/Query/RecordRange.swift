package import CompactEncoding
package import IndexEncoder
package import JSON

/// The records between two bounds, in the order of their keys or of an index. A ``QueryPlan`` reads these.
package struct RecordRange: Sendable {
  package let collection: RecordCollection
  package let index: RecordCollection.Index?
  /// A bound names the first fields of ``key``.
  package var bounds = Bounds<Value>()
  package let limit: Int
  package let reverse: Bool

  package init(
    _ collection: RecordCollection, index: RecordCollection.Index? = nil, limit: Int = Query.defaultLimit,
    reverse: Bool = false
  ) {
    (self.collection, self.index, self.limit, self.reverse) = (collection, index, limit, reverse)
  }

  /// The full name of the collection or index that is read.
  package var name: String { index?.fullName ?? collection.fullName }

  /// The fields by which the records are sorted.
  package var key: [RecordCollection.Field] {
    guard let index else { return collection.key }
    return index.key + collection.key.filter { !index.isUnique && !index.key.contains($0) }
  }

  /// Leaves out a record and all before it.
  package mutating func continueAfter(_ record: Value) { if reverse { bounds.lt = record } else { bounds.gt = record } }

  /// Skips past all records that share the first field of their ``key`` with this one.
  package mutating func continueAfterAll(like record: Value) {
    // A bound ends before its first missing field.
    continueAfter(Value([(key[0], key[0].normal(key[0].value(in: record)))]))
  }

  /// The cursor of a record, for `after`.
  package func position(of record: Value) throws(DecodingError) -> JSON { try collection.position(of: record, by: key) }
}

extension RecordCollection {
  func position(of record: Value, by fields: [Field]) throws(DecodingError) -> JSON {
    var object = JSONObject()
    for field in fields { object[field.path] = try types.json(field.value(in: record), field.type) }
    return .object(object)
  }
}
