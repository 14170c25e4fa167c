import Definitions
import JSON
import SchemaJSON

extension ColumnSpelling {
  /// The member for a cell. Whatever a ``TableWriter`` writes is read too: numbers as in JSON, and dates as in ISO 8601.
  ///
  /// - Parameter doubts: gets what to say after the name of the field, if the cell may have been meant otherwise.
  func value(_ cell: String, _ type: CellType, separator: UInt8, doubts: inout [String]) throws(FormError) -> JSON {
    if case .date = type, let time = try time(cell, doubts: &doubts) { return .integer(time) }
    if case .number(false) = type, number == nil, separator == UInt8(ascii: ";"), cell.utf8.contains(UInt8(ascii: ".")),
      NumberCell(cell, units: [])?.isAmbiguous == true
    {
      doubts.append("has no number format in the schema, so a cell like 1.234 is read as 1.234, not as 1234")
    }
    guard case .number(let isWhole) = type, let number else { return try type.value(cell) }
    let parts = NumberCell(cell, units: unit.map { [$0] } ?? [])
    let reading = parts?.reading(number)
    guard let json = try? JSON(parsingExactly: reading?.text ?? Array(cell.utf8)), reading != nil || json.double != nil
    else {
      throw FormError("expected a number like \(number.rawValue)\(unit.map { " in \($0)" } ?? ""), found \(cell)")
    }
    if unit == "%", parts?.unit == nil, json.double != 0 {
      doubts.append("holds percentages, but this cell has no % sign: a cell like 0.5 is read as 0.5%, not as 50%")
    }
    guard let reading else {
      doubts.append(
        "has the number format 1.234,5, but this cell has a decimal point: a cell like 1.234 is read as 1234")
      return json
    }
    guard let other = parts?.reading(number.other), other.text != reading.text else { return json }
    if isWhole, !reading.fraction.isEmpty {
      throw FormError(
        "expected a whole number, but \(cell) is read as a fraction, because "
          + "the field's number format is \(number.rawValue)")
    }
    // Programs write decimal points. Spreadsheets with decimal commas put semicolons between cells.
    if (number == .comma) != (separator == UInt8(ascii: ";")) {
      let meaning = reading.fraction.isEmpty ? "1234, not as 1.234" : "1.234, not as 1234"
      doubts.append(
        "has the number format \(number.rawValue), so a cell like "
          + "1\(cell.contains(",") ? "," : ".")234 is read as \(meaning)")
    }
    return json
  }

  /// The time of a cell; nil leaves it to the rules for JSON.
  private func time(_ cell: String, doubts: inout [String]) throws(FormError) -> Int64? {
    // A `TableWriter` writes milliseconds only for times that have no text.
    if let count = Int64(cell), DateText.text(count) != nil {
      guard date == nil, firstYear == nil else { throw FormError("expected a date, found the number \(cell)") }
      if 10_000..<10_000_000_000 ~= count || DateText.looksLikeYear(cell) {
        doubts.append(
          "is a date, but this cell is a number, which is read as milliseconds "
            + "since 1970-01-01 (not as seconds, a day or a year)")
      }
    }
    if let time = DateCell.isoTime(cell) { return time }
    guard let parts = DateCell(cell), let order = date ?? parts.evidentOrder else { return nil }
    if let time = parts.time(order, firstYear: firstYear) { return time }
    guard date != nil, parts.evidentOrder != .yearFirst else { return nil }
    let year = parts.hasShortYear && firstYear == nil ? " with four digits for the year" : ""
    throw FormError("expected a date in the order \(order.rawValue)\(year), found \(cell)")
  }

  /// The word of `missing` that a cell is, also with the zeros that programs add: `-999.0`, `1900-01-01 00:00:00`.
  func missingWord(_ cell: String) -> String? {
    func value(_ text: String) -> Double? {
      let (parts, form) = (NumberCell(text, units: NumberCell.commonUnits), number ?? .point)
      guard let reading = parts?.reading(form) ?? parts?.reading(form.other), !reading.hasExponent,
        !reading.hasLeadingZero, reading.wholeDigitCount <= 15
      else { return nil }
      return Double(String(decoding: reading.text, as: UTF8.self))
    }
    return missing.first { word in
      guard word != cell else { return true }
      guard word.utf8.last?.isDigit == true else { return false }
      if let number = value(word) {
        return number == value(cell)
          && (self.number != nil || NumberCell(cell, units: NumberCell.commonUnits)?.isAmbiguous != true)
      }
      return cell.hasPrefix(word + " ") && cell.dropFirst(word.count + 1).allSatisfy { "0:.".contains($0) }
    }
  }

  /// A number of JSON or a date, in a longer form if a load would otherwise take it for thousands or for no value.
  func cell(_ text: String, _ type: CellType) -> String {
    let isTaken = missingWord(text) != nil
    if case .date = type {
      return !isTaken ? text : text.hasSuffix("Z") ? "\(text.dropLast())+00:00" : text + "T00:00:00Z"
    }
    let end = text.firstIndex { $0 == "e" || $0 == "E" } ?? text.endIndex
    let hasGroups = number == .comma && NumberCell(text, units: [])?.reading(.comma)?.groups != nil
    let digits = "\(text[..<end])\(hasGroups ? "0" : "")"
    guard end == text.endIndex else { return "\(digits)\(isTaken ? text[end...].uppercased() : String(text[end...]))" }
    return missingWord(digits) == nil ? digits : digits + "e0"
  }
}

extension ColumnSpelling.Number {
  fileprivate var other: Self { self == .point ? .comma : .point }
}
