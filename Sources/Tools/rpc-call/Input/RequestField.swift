import Hyperschema
import SchemaJSON

/// What readers must know about a member of a request.
struct RequestField: Sendable {
  var name: String
  var isRequired = false
  var cell = CellType.json
  var otherName: String?

  /// Whether JSON represents the member as text.
  var isText: Bool { if case .text = cell { true } else { false } }
}

extension RequestField {
  /// The members of a type; nil when it is not a struct.
  static func all(of type: String, _ types: SchemaTypes) -> [RequestField]? {
    types.structure(type)?.fields.map {
      let cell = $0.record == true ? .json : CellType($0.type, types)
      return RequestField(name: $0.name, isRequired: $0.required == true, cell: $0.array == true ? .list(cell) : cell)
    }
  }
}
