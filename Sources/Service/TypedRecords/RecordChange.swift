package import JSON

/// A put or a delete of one record, as a part of a batch or as the effect of an operation.
public struct RecordChange: Sendable {
  /// What must hold for the record, at the place of the change in the final order.
  public struct Condition: Sendable {
    fileprivate let record: (any Encodable & Sendable)?

    public static let absent = Condition(record: nil)
    /// The stored record is this one, in all its fields.
    public static func unchanged(_ record: some Encodable & Sendable) -> Condition { Condition(record: record) }
  }

  private let members: @Sendable () throws -> [(String, JSON)]
  private let condition: Condition?

  public static func put(
    _ record: some Encodable & Sendable, in collection: String, if condition: Condition? = nil
  ) -> Self {
    Self(members: { [("put", .string(collection)), ("record", try RecordEncoder.json(record))] }, condition: condition)
  }

  public static func delete(_ key: RecordKey, in collection: String, if condition: Condition? = nil) -> Self {
    Self(members: { [("delete", .string(collection)), ("key", try RecordEncoder.json(key))] }, condition: condition)
  }

  /// The request of `write`, and the answer of a program.
  package static func json(_ changes: [RecordChange]) throws -> JSON {
    let items = try changes.map { change in
      var object = JSONObject(try change.members())
      if let record = change.condition?.record {
        object["ifUnchanged"] = try RecordEncoder.json(record)
      } else if change.condition != nil {
        object["ifAbsent"] = .bool(true)
      }
      return JSON.object(object)
    }
    return ["changes": .array(items)]
  }
}
