/// An error of a database or its definition. The texts are those of the reference implementation where it has one.
public enum DatabaseError: Error, Equatable, Sendable {
  // Errors in the definition.
  /// The file is not a valid definition.
  case malformed(String)
  /// A collection names a struct that is not in the schema.
  case schemaNotFound(String)
  /// A key, or a record that is inserted strictly, names a field that is not in the struct.
  case fieldNotFound(String)
  /// A path of an index does not exist.
  case unresolvedPath(String)
  /// An index names something other than a collection.
  case invalidIndexTarget(String)
  /// A field of this type cannot be part of a key.
  case invalidKeyType(String)
  /// A namespace was opened twice.
  case namespaceExists(String)
  /// `unsafe` has `prefix: true` but no `id`.
  case prefixWithoutIdentifier
  /// The application did not provide the function that a mapped index names.
  case mapMissing(String)
  /// Collections with triggers are not supported.
  case triggerUnsupported(String)

  // Errors in reading and writing.
  /// There is no collection with that name.
  case unknownCollection(String)
  /// There is no collection or index with that name.
  case unknownIndexOrCollection(String)
  /// There is no collection or index with that name to search in.
  case unknownIndex(String)
  /// A stored value begins with an unknown number.
  case unknownRecordKind(UInt64)
  /// A query is not an object, or lacks a required member.
  case invalidQuery(String)
  /// A stored key does not have the fields of its collection's key.
  case invalidKey(String)

  // Errors of instances.
  /// The instance is read-only.
  case readOnly
  /// Another writer has changed the log since this instance was last updated.
  case changed
  /// The log was truncated, and this instance does not update itself. Call ``HyperDB/update()``.
  case truncated
  /// The instance was closed.
  case closed
  /// Only the main instance can make transactions.
  case transactionNeedsMainInstance
}

extension DatabaseError: CustomStringConvertible {
  /// The error as one line of text for people.
  public var description: String {
    switch self {
    case .malformed(let what): "Not a database definition: \(what)"
    case .schemaNotFound(let name): "Schema not found: \(name)"
    case .fieldNotFound(let name): "Field not found: \(name)"
    case .unresolvedPath(let path): "Could not resolve path: \(path)"
    case .invalidIndexTarget(let name): "Invalid index target: \(name)"
    case .invalidKeyType(let type): "Type cannot be part of a key: \(type)"
    case .namespaceExists(let name): "Namespace already exists: \(name)"
    case .prefixWithoutIdentifier: "If a type overrides a prefix, it must also specifiy an ID"
    case .mapMissing(let name): "No map function was provided for \(name)"
    case .triggerUnsupported(let name): "Triggers are not supported: \(name)"
    case .unknownCollection(let name): "Unknown collection: \(name)"
    case .unknownIndexOrCollection(let name): "Unknown index or collection: \(name)"
    case .unknownIndex(let name): "Unknown index: \(name)"
    case .unknownRecordKind(let kind): "Unknown collection type: \(kind)"
    case .invalidQuery(let reason): "Invalid query: \(reason)"
    case .invalidKey(let reason): "Invalid key: \(reason)"
    case .readOnly: "Instance is not writable, refusing to commit"
    case .changed: "Database has changed, refusing to commit"
    case .truncated: "The log of the database was truncated while it was open; call update() before reading further"
    case .closed: "Hyperdb is closed"
    case .transactionNeedsMainInstance: "Can only make transactions on main instance"
    }
  }
}
