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

  /// The struct that a name stands for: itself, the target of an alias, or the latest version of a versioned type.
  package func structure(_ name: String) -> StructDefinition? {
    switch resolved(name) {
    case .structure(let structure)?: structure
    case .versioned?: versions(of: name).last
    default: nil
    }
  }

  /// The structs of a versioned type, oldest first; empty for any other type.
  package func versions(of name: String) -> [StructDefinition] {
    guard case .versioned(let versions)? = resolved(name) else { return [] }
    return versions.compactMap { if case .structure(let structure)? = resolved($0.type) { structure } else { nil } }
  }

  /// The names of all members that values of a type can have. Those of a versioned type are the fields of its latest
  /// struct, `version`, and the fields that only older structs have.
  package func members(of name: String) -> [String] {
    let (latest, versions) = (structure(name)?.fields.map(\.name) ?? [], versions(of: name))
    guard !versions.isEmpty else { return latest }
    var seen: Set<ExactText> = []
    let older = versions.reversed().flatMap { $0.fields.map(\.name) }
    return (latest + ["version"] + older).filter { seen.insert(ExactText($0)).inserted }
  }

  /// The name of a type, behind any aliases.
  package func target(of name: String) -> String {
    var name = name
    for _ in 0..<types.count {
      guard case .alias(let next, _)? = types[name]?.kind else { break }
      name = next
    }
    return name
  }

  /// The kind of a type, behind any aliases.
  private func resolved(_ name: String) -> TypeDefinition.Kind? { types[target(of: name)]?.kind }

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
