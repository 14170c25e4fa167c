public import CompactEncoding
public import JSON
import Synchronization

/// A schema that was compiled once and can encode and decode any number of values.
public final class Schema: Sendable {
  /// The definition that the schema was compiled from.
  public let definition: SchemaDefinition
  /// The releases of the reference implementation to be compatible with.
  public let dialect: Dialect

  let structs: [StructPlan]
  let enums: [EnumPlan]
  let versioned: [VersionedPlan]
  let nodes: [Node]
  let names: [ExactText: Int]
  package let types: TypeTable
  package let options: SchemaOptions
  private let framedTypes: FramedTypes

  /// Compiles a schema.
  ///
  /// - Parameters:
  ///   - dialect: the releases of the reference implementation to be compatible with.
  ///   - options: codecs, maps and other settings that the file does not contain.
  /// - Throws: ``SchemaError`` when a name cannot be resolved or the layout of a struct is impossible.
  public init(
    _ definition: SchemaDefinition, dialect: Dialect = .current, options: SchemaOptions = SchemaOptions()
  ) throws(SchemaError) {
    var seen: Set<ExactText> = []
    for type in definition.types where !seen.insert(ExactText(type.fullName)).inserted {
      throw .malformed("\(type.fullName) is declared twice")
    }
    var compiler = SchemaCompiler(dialect, options)
    try compiler.compile(definition.types)
    self.definition = definition
    self.dialect = dialect
    self.options = options
    structs = compiler.structs.compactMap(\.self)
    enums = compiler.enums
    versioned = compiler.versioned
    nodes = compiler.nodes
    names = compiler.names
    types = compiler.types
    framedTypes = FramedTypes(definition.types, compiler.types)
  }

  /// Compiles the schema of a parsed file.
  public convenience init(
    _ json: JSON, dialect: Dialect = .current, options: SchemaOptions = SchemaOptions()
  ) throws(SchemaError) {
    try self.init(SchemaDefinition(json), dialect: dialect, options: options)
  }

  /// Compiles a file for a program that lacks the application's maps: values of older versions stay as they were written.
  ///
  /// - Parameter warn: called with a text for people when a map is first skipped.
  package convenience init(
    withoutMaps json: JSON, dialect: Dialect = .current, packsAllBoolLists: Bool = false,
    warn: @escaping @Sendable (String) -> Void
  ) throws(SchemaError) {
    let definition = try SchemaDefinition(json)
    var options = SchemaOptions()
    options.packsAllBoolLists = packsAllBoolLists
    for type in definition.types {
      guard case .versioned(let versions) = type.kind else { continue }
      for name in versions.compactMap(\.map.string) {
        let isTold = Atomic(false)
        options.maps[name] = { value in
          if !isTold.exchange(true, ordering: .relaxed) {
            warn(
              "values that were written with an older schema version are shown unconverted: converting them "
                + "requires the application's function \(name), which hypertools does not have")
          }
          return value
        }
      }
    }
    try self.init(definition, dialect: dialect, options: options)
  }

  /// The version of the schema.
  public var version: Int { definition.version }
}

/// Parts of a schema that the application provides, since `schema.json` cannot contain them.
public struct SchemaOptions: Sendable {
  /// The codecs of external types, by full name.
  public var externals: [String: Codec]
  /// Functions that convert the decoded values of versioned types, by the name in the file.
  public var maps: [String: @Sendable (Value) -> Value]
  /// Fields without a default value: their names by the full name of their struct. They are decoded as undefined when
  /// they were not written.
  public var withoutDefault: [String: Set<String>]
  /// Whether a named list of `bool`, and a list of an alias of it, have bits like a field that is a list of `bool`.
  /// No published source says so; only generated code can.
  package var packsAllBoolLists = false

  /// Makes options, by default empty.
  public init(
    externals: [String: Codec] = [:], maps: [String: @Sendable (Value) -> Value] = [:],
    withoutDefault: [String: Set<String>] = [:]
  ) {
    self.externals = externals
    self.maps = maps
    self.withoutDefault = withoutDefault
  }

  /// Adds placeholders for missing codecs and maps, for callers that only check a schema.
  package mutating func assumeCode(of types: some Sequence<TypeDefinition>) {
    for type in types {
      switch type.kind {
      case .external: externals[type.fullName] = externals[type.fullName] ?? .primitive(.none)
      case .versioned(let versions):
        for name in versions.compactMap(\.map.string) { maps[name] = maps[name] ?? { $0 } }
      default: break
      }
    }
  }
}

extension Schema {
  /// The encoding of a type or a primitive.
  ///
  /// - Parameters:
  ///   - name: the full name.
  ///   - version: the schema version to read and write; by default the schema's own.
  /// - Throws: ``SchemaError`` "Encoder not found" for an unknown name, and another for one that needs a framed
  ///   versioned type.
  public func encoding(_ name: String, version: Int? = nil) throws(SchemaError) -> Encoding {
    Encoding(schema: self, root: .node(try node(name)), version: version ?? self.version)
  }

  /// The encoding of a struct without the fields that are stored elsewhere, such as a record's key in a database. These
  /// fields are not written, and are decoded as null. Of a versioned type, the struct of each version lacks them.
  ///
  /// - Throws: ``SchemaError`` when the type is neither a struct nor versioned.
  public func encoding(_ name: String, external: Set<String>, version: Int? = nil) throws(SchemaError) -> Encoding {
    try encoding(name, external: Set(exactly: external), version: version)
  }

  /// The same, with names that are compared by their exact bytes.
  package func encoding(
    _ name: String, external: Set<ExactText>, version: Int? = nil
  ) throws(SchemaError) -> Encoding {
    func stripped(_ index: Int) -> StructPlan {
      let plan = structs[index]
      // Without external fields the struct keeps its normal layout.
      return plan.layout.names.contains { external.contains($0) } ? plan.derived(external: external) : plan
    }
    let root: Encoding.Root
    switch try node(name) {
    case .structure(let index, _): root = .structure(stripped(index))
    case .versioned(let index):
      let plans = versioned[index].cases.map { ($0.structure, stripped($0.structure)) }
      root = .versioned(versioned[index], Dictionary(plans) { first, _ in first })
    default: throw SchemaError("\(name) is not a struct")
    }
    return Encoding(schema: self, root: root, version: version ?? self.version)
  }

  /// The keys of an enum with their values.
  ///
  /// - Throws: ``SchemaError`` "Enum not found" for an unknown name.
  public func enumeration(_ name: String) throws(SchemaError) -> [(key: String, value: Value)] {
    guard let index = names[name], case .enumeration(let plan) = nodes[index] else {
      throw SchemaError("Enum not found \(name)")
    }
    let keys = enums[plan].keys
    guard !enums[plan].strings else { return keys.map { ($0, .string($0)) } }
    return keys.enumerated().map { ($1, .integer(Int64(enums[plan].offset) + Int64($0))) }
  }

  /// Encodes a value of a type.
  ///
  /// - Throws: ``SchemaError`` for an unknown type, ``EncodingError`` when the value does not fit it.
  public func encode(_ name: String, _ value: Value, version: Int? = nil) throws -> [UInt8] {
    try encoding(name, version: version).encode(value)
  }

  /// Decodes the value of a type at the start of `bytes`. Ignores trailing bytes.
  ///
  /// - Throws: ``SchemaError`` for an unknown type, ``DecodingError`` when the bytes are cut off or malformed.
  public func decode(_ name: String, _ bytes: [UInt8], version: Int? = nil) throws -> Value {
    try encoding(name, version: version).decode(bytes)
  }

  private func node(_ name: String) throws(SchemaError) -> Node {
    if let refusal = refusal(of: name) { throw refusal }
    if let index = names[name] { return nodes[index] }
    guard let node = Node(builtIn: name, dialect) else { throw SchemaError("Encoder not found \(name)") }
    return node
  }

  /// Why a type that the schema has cannot be encoded; nil when it can.
  package func refusal(of name: String) -> SchemaError? {
    guard let framed = framedTypes[name] else { return nil }
    let subject = framed.isExactly(name) ? name : "\(name) contains \(framed), which"
    return SchemaError(
      "\(subject) is a kind of type that hypertools does not support: a "
        + "\"framed\" versioned type, introduced in hyperschema 1.25")
  }
}

extension Primitive {
  /// The primitives that a schema can name. `uint1` … `uint7` are missing: they exist only as flag bits of a struct.
  static let schemaTypes: Set<Primitive> = [
    .uint, .uint8, .uint16, .uint24, .uint32, .uint40, .uint48, .uint56, .uint64, .int, .int8, .int16, .int24, .int32,
    .int40, .int48, .int56, .int64, .float32, .float64, .port, .lexint, .string, .utf8, .ascii, .hex, .bigint,
    .biguint64, .bigint64, .fixed32, .fixed64, .buffer, .optionalBuffer, .date, .bool, .ip, .ipv4, .ipv6, .ipAddress,
    .ipv4Address, .ipv6Address, .none, .raw, .json,
  ]

  init?(schemaName name: String) {
    guard let primitive = Primitive(rawValue: name), Self.schemaTypes.contains(primitive) else { return nil }
    self = primitive
  }

  func adapted(to dialect: Dialect) -> Primitive {
    self == .buffer && dialect.hasNullableBuffers ? .optionalBuffer : self
  }
}

/// The number of bytes of `fixed8`, `fixed16` and `fixed24`; nil for every other type.
package func shortFixedSize(ofType name: String) -> Int? {
  switch name {
  case "fixed8": 8
  case "fixed16": 16
  case "fixed24": 24
  default: nil
  }
}

/// The width of `uint1` … `uint7`; nil for every other type.
func bitWidth(ofType name: String) -> Int? {
  guard name.utf8.count == 5, name.hasPrefix("uint"), let width = Int(name.dropFirst(4)), (1...7).contains(width) else {
    return nil
  }
  return width
}
