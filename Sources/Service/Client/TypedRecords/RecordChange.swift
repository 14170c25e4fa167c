package import JSON
package import RegistryCalls

/// A put or a delete of one record, as a part of a batch or as the effect of an operation.
public struct RecordChange: Sendable {
  /// What must hold for the record, at the place of the change in the final order.
  public struct Condition: Sendable {
    fileprivate let record: (any Encodable & Sendable)?

    public static let absent = Condition(record: nil)
    /// The stored record is this one, in all fields that its type has. A put keeps the other fields.
    ///
    /// Among the effects of an operation, the other fields must have no value.
    public static func unchanged(_ record: some Encodable & Sendable) -> Condition { Condition(record: record) }
  }

  private enum Subject {
    case put(any Encodable & Sendable)
    case delete(RecordKey)
  }

  let collection: String
  private let subject: Subject
  private let condition: Condition?

  public static func put(
    _ record: some Encodable & Sendable, in collection: String, if condition: Condition? = nil
  ) -> Self {
    Self(collection: collection, subject: .put(record), condition: condition)
  }

  public static func delete(_ key: RecordKey, in collection: String, if condition: Condition? = nil) -> Self {
    Self(collection: collection, subject: .delete(key), condition: condition)
  }

  /// The request of `write`, and the answer of a program.
  ///
  /// - Parameter stored: the whole records, by the positions of their changes.
  package static func json(
    _ changes: [RecordChange], in definition: Definition, stored: [Int: JSON] = [:]
  ) throws -> JSON {
    ["changes": .array(try changes.enumerated().map { try $1.json(in: definition, stored: stored[$0]) })]
  }

  private func json(in definition: Definition, stored: JSON?) throws -> JSON {
    let shape = Shape(collection: collection, in: definition)
    // What the caller would read now.
    var present: RecordEncoder?
    if let stored, let read = condition?.record, let kind = type(of: read) as? any Codable.Type {
      present = try? RecordEncoder(shape.value(stored, as: kind), as: shape)
    }
    func whole(_ record: any Encodable) throws -> JSON {
      let given = try RecordEncoder(record, as: shape)
      return try present.map { try given.replacing($0, in: stored ?? .null) } ?? given.json
    }
    // The lists differ, so the node will refuse it as it is.
    if let read = condition?.record, (try? whole(read)) == nil { present = nil }
    var object =
      switch subject {
      case .put(let record): JSONObject([("put", .string(collection)), ("record", try whole(record))])
      case .delete(let key): JSONObject([("delete", .string(collection)), ("key", try shape.json(key))])
      }
    if let read = condition?.record {
      object["ifUnchanged"] = try whole(read)
    } else if condition != nil {
      object["ifAbsent"] = .bool(true)
    }
    return .object(object)
  }
}
