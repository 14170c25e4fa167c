public import JSON

/// A collection or an index of a database.
public struct DatabaseEntry: Sendable, Hashable {
  /// The name within the namespace.
  public var name: String
  /// The namespace; nil for none.
  public var namespace: String?
  /// The number at the start of every key of the entry.
  public internal(set) var id: UInt64
  /// `{prefix, id}` for an entry whose number was chosen by hand.
  public var unsafe: JSON?
  /// The kind of the entry, with its definition.
  public var kind: Kind

  /// The kinds of entries.
  public enum Kind: Sendable, Hashable {
    /// Records, stored by their primary key.
    case collection(CollectionDefinition)
    /// References to the records of a collection, stored by another key.
    case index(IndexDefinition)
  }

  /// Makes an entry. The definition that contains it assigns its id.
  public init(name: String, namespace: String?, unsafe: JSON? = nil, kind: Kind) {
    self.name = name
    self.namespace = namespace
    self.unsafe = unsafe
    self.kind = kind
    id = 0
  }

  /// `@namespace/name`, or only `name` without a namespace.
  public var fullName: String { DatabaseEntry.fullName(name, in: namespace) }

  static func fullName(_ name: String, in namespace: String?) -> String {
    if let namespace { "@\(namespace)/\(name)" } else { name }
  }

  /// The definition of a collection; nil when this is an index.
  public var collection: CollectionDefinition? { if case .collection(let value) = kind { value } else { nil } }
  /// The definition of an index; nil when this is a collection.
  public var index: IndexDefinition? { if case .index(let value) = kind { value } else { nil } }

  /// The id that was chosen by hand; nil when the counter assigns it.
  var unsafeIdentifier: UInt64? {
    guard case .bool(true)? = unsafe?["prefix"] else { return nil }
    return unsafe?["id"]?.unsigned
  }
}

/// The definition of a collection: records, stored by their primary key.
public struct CollectionDefinition: Sendable, Hashable {
  /// The version of the definition that last changed the collection; nil in files without versions.
  public var version: Int?
  /// The field that holds the version at which a record was written. Without it, a prefix of the value does.
  public var versionField: String?
  /// The full names of the indexes, in the order in which they are updated.
  public var indexes: [String]
  /// The full name of the records' struct.
  public var schema: String
  /// Not used. Kept as it is in the file.
  public var derived: Bool
  /// The paths of the key fields. A collection without any holds a single record.
  public var key: [String]
  /// Code that runs on every change: null, or its name.
  public var trigger: JSON

  /// Makes the definition of a collection.
  public init(
    version: Int? = 0, versionField: String? = nil, indexes: [String] = [], schema: String, derived: Bool = false,
    key: [String], trigger: JSON = .null
  ) {
    self.version = version
    self.versionField = versionField
    self.indexes = indexes
    self.schema = schema
    self.derived = derived
    self.key = key
    self.trigger = trigger
  }
}

/// The definition of an index: references to records, stored by another key.
public struct IndexDefinition: Sendable, Hashable {
  /// The version of the definition that introduced the index; nil in files without versions.
  public var version: Int?
  /// The full name of the collection.
  public var collection: String
  /// Whether the index key alone identifies a record. This is not checked: the last record with a key wins.
  public var unique: Bool
  /// Whether the index can still be read but is no longer updated; nil in files that do not say.
  public var deprecated: Bool?
  public var key: IndexKey

  /// Makes the definition of an index.
  public init(version: Int? = 0, collection: String, unique: Bool = false, deprecated: Bool? = false, key: IndexKey) {
    self.version = version
    self.collection = collection
    self.unique = unique
    self.deprecated = deprecated
    self.key = key
  }
}

/// The key of an index.
public enum IndexKey: Sendable, Hashable {
  /// The fields at these paths: one key per record.
  case fields([String])
  /// The keys that the application's function `map` returns for a record, in any number. Their `type` is a primitive,
  /// the full name of a type, or `{fields: [{name, type}…]}`.
  case mapped(type: JSON, map: JSON)
}
