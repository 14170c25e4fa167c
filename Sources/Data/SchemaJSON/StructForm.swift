import CompactEncoding
import Hyperschema
import JSON

/// What ``SchemaTypes`` looks up once for a struct, instead of for each field of each record.
struct StructForm: Sendable {
  let fields: [FieldDefinition]
  let layout: Record.Layout
  /// For each field that has a single value of a built-in type, that type.
  let primitives: [Primitive?]

  /// Nil if two fields have one name.
  init?(_ structure: StructDefinition, isDefined: (String) -> Bool) {
    fields = structure.fields
    guard Set(exactly: fields.map(\.name)).count == fields.count else { return nil }
    layout = Record.Layout(fields.map(\.name))
    primitives = fields.map {
      $0.array == true || $0.record == true || $0.constant != .none || isDefined($0.type)
        ? nil : Primitive(rawValue: $0.type)
    }
  }
}
