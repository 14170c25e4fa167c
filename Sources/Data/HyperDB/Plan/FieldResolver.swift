import ByteCoding
import Hyperschema
import IndexEncoder

/// Finds the fields of a collection's records. Paths lead through the latest version of a versioned type.
struct FieldResolver {
  let types: TypeTable
  let structure: StructDefinition
  /// The names of all members of records, those of ``structure`` first.
  let members: [String]
  private let sortsNumbers: Bool

  /// - Throws: ``DatabaseError/schemaNotFound(_:)``.
  init(_ types: TypeTable, structure name: String, sortsNumbers: Bool = false) throws(DatabaseError) {
    guard let structure = types.structure(name) else { throw .schemaNotFound(name) }
    (self.types, self.sortsNumbers) = (types, sortsNumbers)
    self.structure = structure
    members = types.members(of: name)
  }

  /// The field that holds the version of the database. It may be the `version` of a versioned type.
  ///
  /// - Throws: ``DatabaseError/fieldNotFound(_:)``.
  func resolve(version path: String) throws(DatabaseError) -> FieldPath {
    guard let position = members.firstIndex(where: { $0.isExactly(path) }) else { return try resolve(path).path }
    return FieldPath(position: position, name: path, below: [])
  }

  /// The field at a path of a collection key, and its key type; nil for a type that cannot be part of a key.
  ///
  /// - Throws: ``DatabaseError/fieldNotFound(_:)``.
  func resolve(_ path: String) throws(DatabaseError) -> (path: FieldPath, type: KeyType?) {
    guard let found = find(path) else { throw .fieldNotFound(path) }
    return found
  }

  /// The field at a path of an index key.
  ///
  /// - Throws: ``DatabaseError/unresolvedPath(_:)``, ``DatabaseError/invalidKeyType(_:)``.
  func resolve(index path: String) throws(DatabaseError) -> (path: FieldPath, type: KeyType) {
    guard let (field, type) = find(path) else { throw .unresolvedPath(path) }
    guard let type else { throw .invalidKeyType(path) }
    return (field, type)
  }

  private func find(_ path: String) -> (path: FieldPath, type: KeyType?)? {
    let names = path.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
    guard let position = structure.fields.firstIndex(where: { $0.name.isExactly(names[0]) }) else { return nil }
    var field = structure.fields[position]
    for name in names.dropFirst() {
      guard field.array != true, let below = types.structure(field.type),
        let next = below.fields.first(where: { $0.name.isExactly(name) })
      else { return nil }
      field = next
    }
    let type = KeyType(field, types, sortsNumbers: sortsNumbers)
    return (FieldPath(position: position, name: names[0], below: Array(names.dropFirst())), type)
  }

  /// The key type of a primitive, a numeric enum, or an alias of one.
  static func indexType(_ name: String, _ types: TypeTable) -> IndexType? {
    if let type = IndexType(primitive: name) { return type }
    switch types[name]?.kind {
    case .alias(let target, _) where !target.isExactly(name): return indexType(target, types)
    case .enumeration(let keys): return keys.strings == true ? nil : .uint
    default: return nil
    }
  }
}
