import ByteCoding
import CompactEncoding
import Hyperschema
package import JSON
package import SchemaJSON

/// What a caller asks to write, whatever the door and the spelling.
package enum WriteRequest: Sendable {
  /// - Parameter precondition: what must hold beside the conditions of the changes, in the words of its door.
  case changes([Change], precondition: String = "")
  case program(Definition.Program, request: [UInt8], of: Definition)
  case model(ModelOperation)
  case resolution(Resolution)

  /// The same for all requests that mean the same, also after the schema has gained fields
  /// (docs/reference/formats/databases.md §10.7).
  package func meaning() throws -> [UInt8] {
    switch self {
    case .changes(let changes, let precondition):
      let items = try changes.map { change -> JSON in
        let collection = change.collection
        func plain(_ value: Value, _ type: String) throws -> JSON {
          try collection.types.plain(collection.types.json(value, type), type)
        }
        let condition: JSON =
          switch change.condition {
          case nil: .null
          case .absent: false
          case .unchanged(let record): try plain(record, collection.type)
          }
        let value =
          try change.kind == .patch
          ? change.patchJSON()
          : plain(change.asked ?? change.value, change.kind == .put ? collection.type : collection.keyType)
        return [.string(change.kind.rawValue), .string(collection.fullName), value, condition]
      }
      return JSON.array([.array(items), .string(precondition)]).sortedByName.utf8()
    case .program(let program, let request, let definition):
      let json = try definition.types.plain(definition.json(request, of: program), program.requestType)
      return JSON.array([.string(program.operation), json]).sortedByName.utf8()
    case .model(let operation): return operation.encoded()
    case .resolution(let resolution):
      return try WriteRequest.changes(resolution.changes, precondition: "resolves \(resolution.conflict)").meaning()
    }
  }
}

extension Definition {
  /// Reads the request of a method; nil for one that only reads.
  package func writeRequest(_ json: JSON, of method: DatabaseMethod, _ stamp: Stamp) throws(FormError) -> WriteRequest?
  {
    if case .write = method, let resolution = try Resolution(json, in: self, stamp) { return .resolution(resolution) }
    return switch method {
    case .write: .changes(try changes(json, stamp))
    case .put(let collection): .changes([try Change(.put, json, in: collection, stamp)])
    case .patch(let collection): .changes([try Change(.patch, json, in: collection, stamp)])
    case .delete(let collection): .changes([try Change(.delete, json, in: collection, stamp)])
    case .program(let program): .program(program, request: try request(json, for: program), of: self)
    case .describe, .outcome, .get, .list: nil
    }
  }

  /// Encodes the request of an operation that a program carries out.
  package func request(_ json: JSON, for program: Program) throws(FormError) -> [UInt8] {
    try types.requireExact(json, program.requestType)
    return try types.stored(json, program.requestType).bytes
  }
}

extension SchemaTypes {
  /// Without the optional fields that are not stored: 0, false and the empty text are the same as none.
  fileprivate func plain(_ json: JSON, _ type: String) -> JSON {
    guard let fields = structure(type)?.fields, var object = json.object else { return json }
    for field in fields {
      guard let member = object[field.name] else { continue }
      if field.hasFlag, !Value(member).isTruthy {
        object[field.name] = .none
      } else if field.record != true {
        object[field.name] = member.array.map { .array($0.map { plain($0, field.type) }) } ?? plain(member, field.type)
      }
    }
    return .object(object)
  }
}

extension JSON {
  /// The same value, in which the fields of all objects are in the order of their bytes.
  package var sortedByName: JSON {
    if let items = array { return .array(items.map(\.sortedByName)) }
    guard let object else { return self }
    let members = object.map { ($0, $1.sortedByName) }
    return .object(JSONObject(members.sorted { $0.0.utf8.lexicographicallyPrecedes($1.0.utf8) }))
  }
}
