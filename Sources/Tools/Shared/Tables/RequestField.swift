import ByteCoding
package import Definitions
import Hyperschema
import JSON
package import SchemaJSON

/// What readers must know about a member of a request.
package struct RequestField: Sendable {
  package var name: String
  package var isRequired = false
  package var cell = CellType.json
  package var otherName: String?
  /// Whether it keeps an empty text apart from none.
  var isNullable = false
  /// What it is stored as when it has no value, if that looks like one.
  package var standIn: String?
  var spelling: ColumnSpelling?
  var isUnsignedKey = false

  package init(name: String, isRequired: Bool = false, cell: CellType = .json, otherName: String? = nil) {
    (self.name, self.isRequired, self.cell, self.otherName) = (name, isRequired, cell, otherName)
  }

  /// Whether JSON represents the member as text.
  package var isText: Bool { if case .text = cell { true } else { false } }

  func takesForNone(_ cell: String) -> Bool {
    guard !isRequired, cell.utf8.count <= 7, cell.utf8.last?.isDigit == false else { return false }
    switch self.cell {
    case .number, .date, .boolean: return MissingWords.ofPrograms.contains(cell) || MissingWords.ofPeople.contains(cell)
    default: return isNullable && !isText && MissingWords.ofPrograms.contains(cell)
    }
  }

  /// The same member, read and written as tables of a collection spell it.
  package func spelled(in collection: RecordCollection) -> RequestField {
    var field = self
    field.spelling = collection.spellings[name]
    field.isUnsignedKey = collection.key.contains { $0.path.isExactly(name) && $0.type.hasPrefix("uint") }
    return field
  }

  /// The members of a type; nil when it is not a struct.
  package static func all(of type: String, _ types: SchemaTypes) -> [RequestField]? {
    types.structure(type)?.fields.map {
      let cell = $0.record == true ? .json : CellType($0.type, types)
      var field = RequestField(
        name: $0.name, isRequired: $0.required == true, cell: $0.array == true ? .list(cell) : cell)
      field.isNullable = $0.isNullable
      if case .number = field.cell, $0.hasFlag { field.standIn = "0" }
      if case .boolean = field.cell, $0.hasFlag { field.standIn = "false" }
      return field
    }
  }
}
