public import JSON

/// A named type of a schema.
public struct TypeDefinition: Sendable, Hashable {
  /// The name within the namespace.
  public var name: String
  /// The namespace; nil for none.
  public var namespace: String?
  /// The kind of the type, with its definition.
  public var kind: Kind
  /// Whether the structs of a versioned type have frames. Files have this member since release 1.25.
  package var isFramed: Bool?

  public init(name: String, namespace: String?, kind: Kind) {
    self.name = name
    self.namespace = namespace
    self.kind = kind
  }

  /// `@namespace/name`, or only `name` without a namespace.
  public var fullName: String { Self.fullName(name, in: namespace) }

  static func fullName(_ name: String, in namespace: String?) -> String {
    if let namespace { "@\(namespace)/\(name)" } else { name }
  }

  /// The kinds of types.
  public enum Kind: Sendable, Hashable {
    /// Another name for a type.
    case alias(target: String, version: Int)
    /// A value that is one of several keys.
    case enumeration(EnumDefinition)
    /// A list of values of one type.
    case array(element: String)
    /// An object whose values have one type.
    case record(key: String, value: String)
    /// A type whose codec the application provides under this name.
    case external(JSON)
    /// A value of one of several structs, chosen by its version.
    case versioned([VersionDefinition])
    /// A struct: fields in a fixed order.
    case structure(StructDefinition)
  }
}

/// The keys of an enum.
public struct EnumDefinition: Sendable, Hashable {
  /// The number of the first key.
  public var offset: Int
  /// The keys in order.
  public var keys: [Key]
  /// Whether values are the keys' strings instead of their numbers; nil when the file does not say.
  public var strings: Bool?

  /// A key and the schema version that introduced it.
  public struct Key: Sendable, Hashable {
    /// The string of the key.
    public var key: String
    /// The schema version that introduced the key.
    public var version: Int
  }
}

/// One of the structs of a versioned type.
public struct VersionDefinition: Sendable, Hashable {
  /// The full name of the struct.
  public var type: String
  /// The name of the function that converts decoded values, or null.
  public var map: JSON
  /// The highest version that uses this struct.
  public var version: Int
}

/// The fields of a struct.
public struct StructDefinition: Sendable, Hashable {
  /// Whether the struct has no frame inside other types, and must therefore never grow.
  public var compact: Bool
  /// The index of the field that the flags precede; −1 when there are no flags.
  public var flagsPosition: Int
  /// The fields in order.
  public var fields: [FieldDefinition]
}

/// A field of a struct. Members that are missing in the file are nil.
public struct FieldDefinition: Sendable, Hashable {
  /// The name of the field.
  public var name: String
  /// Whether the field is always written.
  public var required: Bool?
  /// Whether the value is a list of `type`.
  public var array: Bool?
  /// Whether the value is an object with values of `type`.
  public var record: Bool?
  /// Whether the flags of the field's struct are part of its parent's flags.
  public var inline: Bool?
  /// The name of a primitive, or the full name of a type.
  public var type: String
  /// The schema version that introduced the field.
  public var version: Int
  /// Whether a byte before the value, instead of a flag, says that there is one. So 0, false and "" stay apart from none. Files
  /// have `?` after the type, which the reference refuses.
  package var isNullable = false
  /// The value that a reader returns for a field that is never written. It may be null.
  package var constant: JSON?

  /// Whether it takes a place among the flags of its struct.
  package var hasFlag: Bool { required != true && !isNullable && constant == .none }
  package var typeText: String { type + (isNullable ? "?" : "") }

  mutating func takeMark() {
    guard type.hasSuffix("?"), case let plain = String(type.dropLast()), TypeTable().has(plain) else { return }
    (type, isNullable) = (plain, true)
  }
}
