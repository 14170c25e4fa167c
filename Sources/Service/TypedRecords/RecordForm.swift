import Hyperschema
package import JSON
package import RegistryCalls

/// A Swift type does not fit a type of the database.
public struct RecordError: Error, Hashable, CustomStringConvertible {
  /// The field, with dots for one inside others; empty if the error is not about a field.
  public let field: String
  private let text: String

  init(_ text: String, at path: [any CodingKey] = []) {
    (field, self.text) = (path.map(\.stringValue).joined(separator: "."), text)
  }

  public var description: String { field.isEmpty ? text : "\(field): \(text)" }
}

/// Turns the JSON of one type of a database into Swift values.
package struct RecordForm: Sendable {
  /// Of the collection or the operation.
  let name: String
  private let type: String
  private let types: SchemaTypes

  package init(_ name: String, in definition: Definition) throws(RecordError) {
    do { type = try definition.collection(named: .string(name)).type } catch { throw RecordError("\(error)") }
    (self.name, types) = (name, definition.types)
  }

  package init(requestOf program: Definition.Program, in definition: Definition) {
    (name, type, types) = (program.operation, program.requestType, definition.types)
  }

  package func value<Value: Decodable>(_ json: JSON) throws -> Value {
    try RecordDecoder(whole(json, type)).decode(Value.self)
  }

  /// With null for each field that has no value. An empty text is stored as none, and must not look like a misspelt name.
  private func whole(_ json: JSON, _ type: String) -> JSON {
    if let items = json.array { return .array(items.map { whole($0, type) }) }
    guard var object = json.object, let fields = types.structure(type)?.fields else { return json }
    for field in fields where field.record != true || object[field.name] == nil {
      object[field.name] = .some(whole(object[field.name] ?? .null, field.type))
    }
    return .object(object)
  }
}
