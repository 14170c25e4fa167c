import CompactEncoding
import Hyperschema
import IndexEncoder

/// How a field is written in a key.
enum KeyType: Sendable {
  case plain(IndexType)
  // The reference has none of these (docs/reference/formats/databases.md §10.9). They begin with 0 for none, and else with 1.
  case nullable(IndexType)
  case number, date

  /// Nil for a field that cannot be part of a key.
  ///
  /// - Parameter sortsNumbers: whether more than the reference's types count.
  init?(_ field: FieldDefinition, _ types: TypeTable, sortsNumbers: Bool) {
    guard field.array != true, sortsNumbers || !field.isNullable else { return nil }
    if let type = FieldResolver.indexType(field.type, types) {
      self = field.isNullable ? .nullable(type) : .plain(type)
      return
    }
    let name = types.target(of: field.type)
    guard sortsNumbers, types[name] == nil, ["int", "float32", "float64", "date"].contains(name) else { return nil }
    self = name == "date" ? .date : .number
  }
}

extension IndexKeyWriter {
  @inline(__always)
  mutating func append(_ value: Value, as type: KeyType) throws(IndexError) {
    if case .plain(let type) = type { return try append(value, as: type) }
    append(bool: !value.isAbsent)
    guard !value.isAbsent else { return }
    if case .nullable(let type) = type { return try append(value, as: type) }
    guard let number = value.magnitude else { throw .invalidNumber(value.kind) }
    // An optional field stores NaN and −0 as 0.
    let bits = (number == 0 || number.isNaN ? 0 : number).bitPattern
    let sorting = bits >> 63 == 1 ? ~bits : bits | 1 << 63
    try append(uint: sorting >> 32)
    try append(uint: sorting & 0xffff_ffff)
  }
}

extension IndexKeyReader {
  mutating func dynamicValue(of type: KeyType) throws(IndexError) -> Value {
    if case .plain(let type) = type { return try dynamicValue(of: type) }
    guard !isAtEnd, try uint() == 1 else { return .null }
    if case .nullable(let type) = type { return try dynamicValue(of: type) }
    let sorting = try (uint() ?? 0) << 32 | (uint() ?? 0)
    let number = Double(bitPattern: sorting >> 63 == 1 ? sorting ^ 1 << 63 : ~sorting)
    guard case .date = type else { return .number(number) }
    return .date(milliseconds: Int64(exactly: number) ?? 0)
  }
}
