public import JSON

/// The content of a `schema.json`.
public struct SchemaDefinition: Sendable, Hashable {
  /// The version of the schema; 0 when it is empty.
  public var version: Int
  /// The types, in the order in which they were added.
  public var types: [TypeDefinition]
  /// The list of namespaces in the file; nil when the file has none.
  public var namespaces: JSON?

  /// Makes a schema definition, by default an empty one.
  public init(version: Int = 0, types: [TypeDefinition] = [], namespaces: JSON? = nil) {
    self.version = version
    self.types = types
    self.namespaces = namespaces
  }

  /// Reads a parsed file.
  ///
  /// - Throws: ``SchemaError``, which names the invalid member.
  public init(_ json: JSON) throws(SchemaError) {
    guard let version = json["version"]?.integer, let types = json["schema"]?.array else {
      throw .malformed("it must have a version and a list of types")
    }
    guard (0...Int64(Int32.max)).contains(version) else { throw .malformed("version \(version) is out of range") }
    self.init(version: Int(version), namespaces: json["namespaces"])
    for type in types { self.types.append(try TypeDefinition(type)) }
  }

  /// The file's content as a JSON value, with its members in the order of the reference implementation.
  public var json: JSON {
    var object = JSONObject([("version", .integer(Int64(version))), ("schema", .array(types.map(\.json)))])
    if let namespaces { object["namespaces"] = namespaces }
    return .object(object)
  }

  /// The text of the file as the given release writes it: indented by two spaces, with a final newline since 1.15.
  public func text(_ dialect: Dialect = .current) -> String {
    json.text(indentation: 2) + (dialect.endsInNewline ? "\n" : "")
  }
}
