import Definitions

extension ColumnSpelling {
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
  var other: Self { self == .point ? .comma : .point }
}
