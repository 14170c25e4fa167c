import CompactEncoding

/// The compiled form of a type, in which indexes into the schema's tables replace all names.
enum Node: Sendable {
  case primitive(Primitive)
  /// The byte 0, or 1 and a value. Records from before the field was added end without it.
  case nullable(Primitive)
  /// A value without bytes.
  case constant(Value)
  /// A list of `bool`: its length, then a bit for each item.
  case packedBools
  /// The struct at an index, with or without a frame.
  case structure(Int, framed: Bool)
  /// The enum at an index.
  case enumeration(Int)
  /// A list. The element is the node at an index, so that types can contain themselves.
  case array(Int)
  /// An object whose keys and values have the types of the nodes at two indexes.
  case record(key: Int, value: Int)
  /// The versioned type at an index.
  case versioned(Int)
  /// A type with a codec from the application, or bytes of a length that no primitive has.
  case external(Codec)
}

extension Node {
  /// Nil unless the name is that of a built-in type.
  init?(builtIn name: String, _ dialect: Dialect) {
    if let primitive = Primitive(schemaName: name) {
      self = .primitive(primitive.adapted(to: dialect))
    } else if dialect.hasShortFixedTypes, let count = shortFixedSize(ofType: name) {
      self = .external(.fixed(count))
    } else {
      return nil
    }
  }
}

struct EnumPlan: Sendable {
  let offset: UInt64
  let keys: [String]
  let strings: Bool
  let indexes: [ExactText: Int]

  init(_ definition: EnumDefinition) {
    offset = UInt64(max(0, definition.offset))
    keys = definition.keys.map(\.key)
    strings = definition.strings ?? false
    indexes = Dictionary(zip(keys.map { ExactText($0) }, keys.indices)) { first, _ in first }
  }
}

struct VersionedPlan: Sendable {
  struct Case: Sendable {
    let version: UInt64
    let structure: Int
    /// The names of the decoded fields: `version`, then the fields of the struct.
    let layout: Record.Layout
    /// Whether the struct has a field named `version`, which then replaces the version number.
    let hidesVersion: Bool
    let map: (@Sendable (Value) -> Value)?
  }

  let cases: [Case]

  func choose(_ version: UInt64) -> Case? { cases.first { $0.version >= version } }
}
