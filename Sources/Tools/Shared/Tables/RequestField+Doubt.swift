import Definitions
import JSON

extension RequestField {
  /// What to say after its name if a cell that was read as a number may be a code, which a number does not tell from others.
  func doubt(about cell: String, readAs value: JSON) -> String? {
    guard case .number(let isWhole) = self.cell else { return nil }
    let digits = cell.utf8.drop { !$0.isDigit && $0 != UInt8(ascii: ".") && $0 != UInt8(ascii: ",") }
    let hasZeros = digits.first == UInt8(ascii: "0") && digits.dropFirst().first?.isDigit == true
    var advice: String {
      "pass \(SurveyOptions.typed("spelling", name + "=text")) when you add the table, to keep such values"
    }
    func sameKey(_ text: String, _ number: Int) -> String {
      "is a number, so keys like \(text) and \(number) refer to the same record; \(advice) apart"
    }
    if hasZeros {
      return isInKey ? sameKey("007", 7) : "is a number, so its leading zeros are lost; \(advice) unchanged"
    }
    if !isWhole, cell.utf8.count > 17, let number = value.double,
      let reading = NumberCell(cell, units: spelling?.unit.map { [$0] } ?? [])?.reading(spelling?.number ?? .point),
      NumberSurvey.isRounded(reading, to: number)
    {
      return "is a number, so a value with too many digits is rounded; \(advice) unchanged"
    }
    guard isInKey, isWhole, !cell.utf8.allSatisfy(\.isDigit), value.integer != nil,
      let parts = NumberCell(cell, units: spelling?.unit.map { [$0] } ?? []),
      let reading = parts.reading(spelling?.number ?? (cell.contains(",") ? .comma : .point))
    else { return nil }
    if reading.hasExponent { return sameKey("1e3", 1000) }
    if !reading.fraction.isEmpty { return sameKey("7.0", 7) }
    // Beside -7, a plus is only a sign.
    return parts.sign == .plus && isUnsignedKey ? sameKey("+7", 7) : nil
  }
}
