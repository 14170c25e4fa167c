import Definitions
import JSON
import SchemaJSON

extension ColumnSpelling {
  /// The member for a cell. Whatever a ``TableWriter`` writes is read too: numbers as in JSON, and dates as in ISO 8601.
  ///
  /// - Parameter isForeign: set for a decimal point in a column of decimal commas.
  func value(_ cell: String, _ type: CellType, isForeign: inout Bool) throws(FormError) -> JSON {
    if case .number = type, let number {
      if let reading = NumberCell(cell, units: unit.map { [$0] } ?? [])?.reading(number),
        let json = try? JSON(parsingExactly: reading.text)
      {
        return json
      }
      guard let json = try? JSON(parsingExactly: Array(cell.utf8)), json.double != nil else {
        throw FormError("expected a number like \(number.rawValue)\(unit.map { " in \($0)" } ?? ""), found \(cell)")
      }
      isForeign = true
      return json
    }
    if case .date = type, let date, let parts = DateCell(cell) {
      if let time = parts.time(date, firstYear: firstYear) { return .integer(time) }
      guard parts.evidentOrder == .yearFirst else {
        let year = parts.hasShortYear && firstYear == nil ? " with four digits for the year" : ""
        throw FormError("expected a date in the order \(date.rawValue)\(year), found \(cell)")
      }
    }
    return try type.value(cell)
  }

  /// A number of JSON, with a further zero if a load would otherwise take it for thousands or for no value.
  func cell(ofNumber text: String) -> String {
    if missing.contains(text) { return text + (text.contains(".") ? "0" : ".0") }
    guard number == .comma, NumberCell(text, units: [])?.reading(.comma)?.groups != nil else { return text }
    let end = text.firstIndex { $0 == "e" || $0 == "E" } ?? text.endIndex
    return "\(text[..<end])0\(text[end...])"
  }
}
