import CompactEncoding
import Hyperschema

/// The declared type of a column. SQLite derives from its words how to convert and compare values.
enum SQLType: String {
  case integer = "INTEGER"
  case real = "REAL"
  case text = "TEXT"
  case blob = "BLOB"
  /// 1 or 0.
  case boolean = "BOOLEAN"
  /// An ``SQLTime``. Without `TEXT`, the bound in `day < '2013'` would become a number.
  case date = "DATE TEXT"
  /// The names of an enum whose records store numbers. Without `TEXT`, the bound in `state = 2` would not reach the
  /// ``EnumCollation``.
  case enumeration = "ENUM TEXT"
  /// A number, or else the text of JSON.
  case json = "JSON"
  /// Values stay as they are. So a big integer beyond 64 bits is not rounded, but kept as text.
  case any = ""

  /// - Parameter field: nil for a member that only older versions of a type have.
  init(_ field: FieldDefinition?, _ schema: Schema) {
    guard let field else {
      self = .any
      return
    }
    let type = schema.types.target(of: field.type)
    switch schema.definition.types.first(where: { $0.fullName == type })?.kind {
    case _ where field.array == true || field.record == true: self = .json
    case .enumeration?: self = .any
    case .some: self = .json
    case nil: self.init(primitive: type)
    }
  }

  private init(primitive name: String) {
    switch Primitive(rawValue: name) {
    case .bool?: self = .boolean
    case .date?: self = .date
    case .float32?, .float64?: self = .real
    case .fixed64?, .buffer?, .optionalBuffer?, .raw?: self = .blob
    case nil where shortFixedSize(ofType: name) != nil: self = .blob
    case .biguint64?, .bigint64?, .biguint?, .bigint?: self = .any
    case .fixed32?, .string?, .utf8?, .ascii?, .hex?, .base64?, .ucs2?, .utf16le?, .ip?, .ipv4?, .ipv6?: self = .text
    default: self = FieldTypes.isNumber(name) ? .integer : .json
    }
  }
}
