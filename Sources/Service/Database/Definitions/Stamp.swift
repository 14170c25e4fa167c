import ByteCoding
package import JSON

/// What the called node puts into the fields with `fill` that a new record lacks.
package struct Stamp: Sendable {
  package enum Kind: String, Sendable { case id, time }

  private let time: Int64
  private let id: @Sendable () -> String

  /// For callers that only check a request, and for its meaning.
  package static let blank = Stamp(time: 0) { "0" }

  package init(time: Int64, id: @escaping @Sendable () -> String) { (self.time, self.id) = (time, id) }

  /// - Parameter only: nil for all kinds.
  package func completing(_ record: JSON, of collection: RecordCollection, only: Kind? = nil) -> JSON {
    guard !collection.fills.isEmpty, var object = record.object else { return record }
    for (name, kind) in collection.fills where object[name.text]?.isNull != false && only ?? kind == kind {
      object[name.text] = kind == .id ? .string(id()) : .integer(time)
    }
    return .object(object)
  }
}
