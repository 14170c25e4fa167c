import CompactEncoding

/// Looks up types by full name, for the definitions of records and operations.
package struct TypeTable: Sendable {
  private var types: [ExactText: TypeDefinition] = [:]

  /// Makes a table of types. If two have the same name, the first one counts.
  package init(_ types: [TypeDefinition] = []) {
    self.types = Dictionary(types.map { (ExactText($0.fullName), $0) }) { first, _ in first }
  }

  package subscript(name: String) -> TypeDefinition? { types[name] }

  package func has(_ name: String) -> Bool { types[name] != nil || Primitive(schemaName: name) != nil }

  mutating func set(_ type: TypeDefinition) { types[type.fullName] = type }
}

extension TypeDefinition.Kind {
  /// Whether types that refer to this one must be checked again when it replaces `old`. They depend only on how it is
  /// written without a frame; everything else follows a length or a number.
  func isNoticed(after old: TypeDefinition.Kind) -> Bool {
    switch (old, self) {
    case (.alias, .alias), (.enumeration, .enumeration), (.array, .array), (.record, .record), (.external, .external),
      (.versioned, .versioned):
      return false
    case (.structure(let old), .structure(let new)):
      guard old.compact || new.compact else { return false }
      return old.compact != new.compact || old.fields.count != new.fields.count
        || !zip(old.fields, new.fields).allSatisfy {
          $0.type.isExactly($1.type) && $0.required == $1.required && $0.array == $1.array && $0.inline == $1.inline
        }
    default: return true
    }
  }
}
