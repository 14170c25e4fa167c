import ByteCoding
package import CompactEncoding
package import Hyperschema
package import JSON
package import RegistryCalls

/// The type that the database has at one place of a record. It decides the form of a Swift value there.
package indirect enum Shape: Sendable {
  /// The definition has no such place, as far as the caller knows it.
  case unknown
  /// Any JSON. Values have the form that their `Codable` gives them.
  case free
  case primitive(Primitive)
  case enumeration([(key: String, value: Value)])
  case list(Shape)
  case map(Shape)
  /// Its fields are looked up when they are needed, since a type can contain itself.
  case structure([FieldDefinition], SchemaTypes)

  package init(_ type: String, in types: SchemaTypes) {
    if types.isPrimitive(type) {
      let known = Primitive(rawValue: type)
      self = known.flatMap { [.json, .rawJSON, .ndjson, .any].contains($0) ? nil : .primitive($0) } ?? .free
      return
    }
    self =
      switch types.kind(of: type) {
      case .structure(let structure): .structure(structure.fields, types)
      case .alias(let target, _): Shape(target, in: types)
      case .array(let element): .list(Shape(element, in: types))
      case .record(_, let content): .map(Shape(content, in: types))
      case .enumeration: .enumeration((try? types.schema.enumeration(type)) ?? [])
      default: .free
      }
  }

  /// Of the records of a collection, which is also that of its keys and of bounds.
  package init(collection name: String, in definition: Definition) {
    self = definition.collection(name).map { Shape($0.type, in: definition.types) } ?? .unknown
  }

  /// Of the request of an operation.
  init(method name: String, in definition: Definition) {
    self =
      switch definition.method(name) {
      case .program(let program): Shape(program.requestType, in: definition.types)
      case .put(let collection), .delete(let collection): Shape(collection.type, in: definition.types)
      default: .unknown
      }
  }

  init(replyOf operation: String, in definition: Definition) throws(RecordError) {
    guard case .program(let program)? = definition.method(operation), let type = program.replyType else {
      throw RecordError("the schema has no operation \(operation) that declares a \"replyType\"")
    }
    self.init(type, in: definition.types)
  }

  /// - Parameter name: has dots in a bound.
  func member(_ name: String) -> Shape {
    switch self {
    case .free: return .free
    case .map(let content): return content
    case .structure(let fields, let types):
      guard let field = fields.first(where: { $0.name.isExactly(name) }) else {
        let names = name.split(separator: ".")
        return names.count > 1 ? names.reduce(self) { $0.member(String($1)) } : .unknown
      }
      let shape = Shape(field.type, in: types)
      return field.array == true ? .list(shape) : field.record == true ? .map(shape) : shape
    default: return .unknown
    }
  }

  var item: Shape { if case .list(let item) = self { item } else { isFree ? .free : .unknown } }
  var isFree: Bool { if case .free = self { true } else { false } }
  var isList: Bool { if case .list = self { true } else { false } }
  var primitive: Primitive? { if case .primitive(let known) = self { known } else { nil } }
  var isNumber: Bool {
    primitive.map { ["int", "uint", "float", "lexint"].contains(where: $0.rawValue.hasPrefix) } == true
  }

  /// Whether a `Date` is milliseconds since 1970 here. In a field that takes fractions, programs have always stored the
  /// seconds since 2001 that `Date` encodes.
  func countsMilliseconds(at path: [any CodingKey]) throws(RecordError) -> Bool {
    try requireKnown(at: path)
    return !isFree && primitive != .float64 && primitive != .float32
  }

  /// For a value whose form cannot be guessed. Of other fields, the node says that it lacks them.
  func requireKnown(at path: [any CodingKey]) throws(RecordError) {
    if case .unknown = self { throw RecordError("there is no such field", at: path) }
  }

  package func json(_ value: any Encodable) throws -> JSON { try RecordEncoder(value, as: self).json }

  package func json(_ key: RecordKey) throws -> JSON { try RecordEncoder(key, as: self).json }

  package func value<Value: Decodable>(_ json: JSON, as type: Value.Type = Value.self) throws -> Value {
    try RecordDecoder(json, as: self).decode(type)
  }
}
