import JSON

/// The end of an update of a live order: the nodes so far are the whole order, until more records follow.
package struct StreamOrder {
  private static let type = "order"

  package let length: UInt64
  /// The number of nodes whose places are final, including those that were not when they were written.
  package let indexedLength: UInt64

  package init(length: UInt64, indexedLength: UInt64) { (self.length, self.indexedLength) = (length, indexedLength) }

  /// Nil for a record of another type.
  package init?(_ record: StreamRecord) {
    guard case .other(let object) = record, object["type"]?.string == Self.type,
      let length = object["length"]?.unsigned, let indexedLength = object["indexedLength"]?.unsigned
    else { return nil }
    self.init(length: length, indexedLength: indexedLength)
  }

  package var record: StreamRecord {
    var object = JSONObject([("type", .string(Self.type))])
    object.set("length", length)
    object.set("indexedLength", indexedLength)
    return .other(object)
  }
}
