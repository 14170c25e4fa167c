import ByteCoding
import CompactEncoding
import Hyperschema
import JSON
import SchemaJSON

/// How a cell of a table is read, by the type of its column. What can be read in two ways is refused.
package indirect enum CellType: Sendable {
  case text
  case boolean
  case date
  case number(isWhole: Bool)
  /// An enum with these keys.
  case choice([String])
  case list(CellType)
  /// JSON, or else text.
  case json

  init(_ type: String, _ types: SchemaTypes) {
    switch types.schema.definition.types.first(where: { $0.fullName.isExactly(type) })?.kind {
    case .alias(let target, _): self = CellType(target, types)
    case .array(let element): self = .list(CellType(element, types))
    case .enumeration: self = .choice(((try? types.schema.enumeration(type)) ?? []).map(\.key))
    case .some: self = .json
    case nil where types.isText(type): self = .text
    case nil where type == Primitive.bool.rawValue: self = .boolean
    case nil where type == Primitive.date.rawValue: self = .date
    case nil where type.hasPrefix("float"): self = .number(isWhole: false)
    case nil where ["int", "uint", "lexint"].contains(where: { type.hasPrefix($0) }): self = .number(isWhole: true)
    case nil: self = .json
    }
  }

  /// The member for a cell. The type of the member checks it afterwards.
  func value(_ cell: String) throws(FormError) -> JSON {
    switch self {
    case .text: return .string(cell)
    case .boolean:
      // Spreadsheets write TRUE, and databases 1.
      if ["true", "yes", "1"].contains(cell.lowercased()) { return true }
      if ["false", "no", "0"].contains(cell.lowercased()) { return false }
      throw FormError("expected true or false, found \(cell)")
    case .date: return Int64(cell).map { .integer($0) } ?? .string(cell)
    case .number(let isWhole): return try Self.number(cell, isWhole: isWhole)
    case .choice(let keys):
      if keys.contains(where: { $0.isExactly(cell) }) { return .string(cell) }
      let similar = keys.filter { $0.lowercased() == cell.lowercased() }
      return similar.count == 1 ? .string(similar[0]) : Int64(cell).map { .integer($0) } ?? .string(cell)
    case .list(let element): return try element.list(cell)
    case .json: return Self.parsed(cell) ?? Bool(cell.lowercased()).map { .bool($0) } ?? .string(cell)
    }
  }

  /// The cell that gives a member again.
  func cell(_ value: JSON) -> String {
    switch self {
    case .date: value.integer.flatMap(DateText.text) ?? value.text()
    case .json: value.text()
    default: value.string ?? value.text()
    }
  }

  private static func parsed(_ text: String) -> JSON? { try? JSON(parsingExactly: Array(text.utf8)) }

  /// An array in JSON, or the items with the first of bar, semicolon and comma that occurs between them.
  private func list(_ cell: String) throws(FormError) -> JSON {
    if cell.hasPrefix("[") {
      guard let list = Self.parsed(cell) else { throw FormError("expected an array in JSON, found \(cell)") }
      return list
    }
    let separator = "|;,".utf8.first(where: cell.utf8.contains)
    if case .number(isWhole: false) = self, separator == UInt8(ascii: ","), !cell.contains("."), !cell.contains(" ") {
      throw FormError(
        "the comma in \(cell) may be a decimal comma or separate two items; write this list as a JSON array")
    }
    var row = TableRow(separator: separator ?? 0x0a)
    row.take(Array(cell.utf8))
    guard !row.isOpen, !row.hasStrayText else {
      throw FormError("the list \(cell) has a misplaced or unclosed quotation mark; write the list as a JSON array")
    }
    var items: [JSON] = []
    for item in row.cells where !item.isEmpty { items.append(try value(item)) }
    return .array(items)
  }

  /// A number as in JSON, also with a plus sign, with zeros in front, or with a decimal comma.
  private static func number(_ cell: String, isWhole: Bool) throws(FormError) -> JSON {
    if cell.utf8.count < 16, let number = Int64(cell), number != 0 { return .integer(number) }
    if !isWhole || cell == "0", let number = parsed(cell), number.double != nil { return number }
    let sign = cell.hasPrefix("-") ? "-" : ""
    let digits = cell.dropFirst(cell.hasPrefix("-") || cell.hasPrefix("+") ? 1 : 0)
    let whole = digits.prefix(while: \.isNumber)
    let (front, rest) = (whole.drop { $0 == "0" }, digits.dropFirst(whole.count))
    let mark = rest.first == "," || rest.first == "." ? rest.first : nil
    if 1...3 ~= front.count, rest.count == 4, rest.dropFirst().allSatisfy(\.isNumber),
      mark == "," || mark == "." && isWhole
    {
      throw FormError(
        "the number \(cell) is ambiguous: write it without a thousands separator, and use a decimal point"
      )
    }
    let text = "\(sign)\(front.isEmpty ? "0" : front)\(mark == nil ? "" : ".")\(rest.dropFirst(mark == nil ? 0 : 1))"
    guard !whole.isEmpty || mark != nil, let number = parsed(text), number.double != nil || number.exactNumber != nil
    else {
      throw FormError("expected a number, found \(cell)")
    }
    return number
  }
}
