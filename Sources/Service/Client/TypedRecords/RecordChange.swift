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

  /// A put keeps the stored fields that the type of `record` lacks, except among the effects of an operation.
  public static func put(
    _ record: some Encodable & Sendable, in collection: String, if condition: Condition? = nil
  ) -> Self {
    Self(collection: collection, subject: .put(record), condition: condition)
  }

  public static func delete(_ key: RecordKey, in collection: String, if condition: Condition? = nil) -> Self {
    Self(collection: collection, subject: .delete(key), condition: condition)
  }

  /// The request of `write`, and the answer of a program.
  package static func json(_ changes: [RecordChange], in definition: Definition) throws -> JSON {
    ["changes": .array(try changes.map { try $0.json(in: definition, stored: .none) })]
  }

  /// The key of the stored record that the change needs: to compare it, or to keep the fields that the program's type lacks.
  func keyToRead(in definition: Definition) throws -> JSON? {
    guard let found = definition.collection(collection) else { return .none }
    let shape = Shape(collection: collection, in: definition)
    if let read = condition?.record { return try? found.key(in: shape.json(read)) }
    guard condition == nil, case .put(let record) = subject, case let given = try RecordEncoder(record, as: shape),
      given.lacksFields
    else { return .none }
    // A record whose key is generated replaces nothing.
    return try? found.key(in: given.json)
  }

  var hasCondition: Bool { condition != nil }

  /// A put without a condition, with the stored values that the program's type lacks.
  ///
  /// - Parameters:
  ///   - stored: null if there is no record.
  ///   - isGuarded: whether the put holds only while the record is the stored one.
  func json(in definition: Definition, keeping stored: JSON, isGuarded: Bool) throws -> JSON {
    guard case .put(let record) = subject else { return try json(in: definition, stored: .none) }
    let shape = Shape(collection: collection, in: definition)
    let given = try RecordEncoder(record, as: shape)
    var whole = given.json
    if !stored.isNull {
      let present = (type(of: record) as? any Codable.Type).flatMap {
        try? RecordEncoder(shape.value(stored, as: $0), as: shape)
      }
      whole = try present.map { try given.replacing($0, in: stored) } ?? given.keeping(stored)
    }
    var object = JSONObject([("put", .string(collection)), ("record", whole)])
    if isGuarded { object[stored.isNull ? "ifAbsent" : "ifUnchanged"] = .some(stored.isNull ? true : stored) }
    return .object(object)
  }

  func json(in definition: Definition, stored: JSON?) throws -> JSON {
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
