import Hyperschema

extension SchemaDefinition {
  /// The same schema, with text instead of values for the type `json`. The encoded bytes are the same, but text keeps
  /// numbers of any size, while a value would turn them into doubles.
  var withJSONAsText: SchemaDefinition {
    func text(_ type: String) -> String { type == "json" ? "string" : type }
    var definition = self
    for index in types.indices {
      switch types[index].kind {
      case .alias(let target, let version):
        definition.types[index].kind = .alias(target: text(target), version: version)
      case .array(let element): definition.types[index].kind = .array(element: text(element))
      case .record(let key, let value): definition.types[index].kind = .record(key: text(key), value: text(value))
      case .structure(var structure):
        for field in structure.fields.indices { structure.fields[field].type = text(structure.fields[field].type) }
        definition.types[index].kind = .structure(structure)
      case .enumeration, .external, .versioned: break
      }
    }
    return definition
  }
}
