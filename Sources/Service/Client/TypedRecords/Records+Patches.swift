public import JSON
import ProtomuxRPC
public import RegistryCalls

extension Records {
  /// Changes some fields of the record with a key, at the place of the write in the final order. Other fields keep what other
  /// writers give them.
  ///
  /// - Parameter conditions: what must hold there, beside that the record exists.
  @discardableResult
  public func patch(
    _ key: RecordKey, set: RecordKey = [:], clear: [String] = [], add: [String: Double] = [:],
    if conditions: [FieldCondition] = [], wait: WriteWait = .auto
  ) async throws -> JSON {
    try await database.send("patch-\(name)", request(key, set: set, clear: clear, add: add, conditions, wait), wait)
  }

  /// The same, which returns the record as this patch has left it, whatever later writes have done.
  public func patch<Stored: Decodable>(
    _ key: RecordKey, set: RecordKey = [:], clear: [String] = [], add: [String: Double] = [:],
    if conditions: [FieldCondition] = [], returning type: Stored.Type
  ) async throws -> Stored {
    try await write(patch: request(key, set: set, clear: clear, add: add, conditions, .auto), returning: type)
  }

  /// Applies a JSON merge patch (RFC 7396) to the record with a key: nested objects keep the members that it does not name, and
  /// null removes one.
  @discardableResult
  public func merge(
    _ key: RecordKey, _ fields: JSON, if conditions: [FieldCondition] = [], wait: WriteWait = .auto
  ) async throws -> JSON {
    try await database.send("patch-\(name)", request(key, merge: fields, conditions, wait), wait)
  }

  /// The same, which returns the record as the merge has left it.
  public func merge<Stored: Decodable>(
    _ key: RecordKey, _ fields: JSON, if conditions: [FieldCondition] = [], returning type: Stored.Type
  ) async throws -> Stored {
    try await write(patch: request(key, merge: fields, conditions, .auto), returning: type)
  }

  private static func badRequest(_ text: String) -> RPCError {
    .requestFailed(.init(text, code: FailureCode.badRequest.rawValue))
  }

  private func request(
    _ key: RecordKey, set: RecordKey = [:], clear: [String] = [], add: [String: Double] = [:], merge: JSON? = .none,
    _ conditions: [FieldCondition], _ wait: WriteWait
  ) async throws -> JSON {
    try await database.withDefinition(wait) { definition in
      let (shape, collection) = (Shape(collection: name, in: definition), try definition.typedCollection(name))
      var object = JSONObject(
        Array(try shape.json(key).object ?? JSONObject()) + (try shape.json(set).object ?? JSONObject()))
      for name in clear { object[name] = .some(.null) }
      object[PatchSection.merge.rawValue] = merge
      let actions =
        try add.map { ($0.key, "add", JSON.double($0.value)) }
        + conditions.map { ($0.field, $0.comparison.rawValue, try $0.json(shape)) }
      for (name, own) in Dictionary(grouping: actions, by: \.0) {
        let words = own.map { ($0.1, $0.2) }
        if case .unknown = shape.member(name) { throw Self.badRequest("there is no field \(name)") }
        if collection.takesActions(name), merge == .none {
          object[name] = .object(JSONObject((object[name].map { [("set", $0)] } ?? []) + words))
        } else if add[name] == nil {
          object.put(.object(JSONObject(words)), at: [PatchSection.conditions.rawValue, name])
        } else {
          throw Self.badRequest("\(name): the operation add works only on a field of type uint, int or float64")
        }
      }
      return JSON.object(object)
    }
  }
}
