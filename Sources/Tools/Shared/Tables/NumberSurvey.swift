import Definitions

/// What the cells of a column have shown when they are read as numbers with one decimal mark.
struct NumberSurvey {
  let spelling: ColumnSpelling.Number
  /// The first cell that cannot be read so.
  private(set) var misfit: SampleCell?
  /// The first cell of which a number would lose something: 00501, 14E5, or more digits than it keeps.
  private var lossy: SampleCell?
  /// The first cell with a point or a comma, and the number that it is.
  private(set) var marked: (cell: SampleCell, value: String)?
  private(set) var unit: String?
  private(set) var isWhole = true
  /// Whether a comma cannot be that of a list, as it can in `1,2`.
  private(set) var isNoList = false
  /// Two cells like 3.1 and 3.10.
  private(set) var twins: (String, String)?
  /// Two cells like 3.9 and 3.10.
  private var successors: (String, String)?
  /// Whether there is a cell like 3.05, which few versions resemble.
  private var hasHundredths = false
  private var hasPaddedFraction = false
  private var hasBareDigits = false
  /// The cells that may be versions, by their values; nil once one cannot be.
  private var byValue: [Double: String]? = [:]
  private var signs: [NumberCell.Sign: SampleCell] = [:]
  private var grouped: SampleCell?
  /// The first cell without a unit that is not 0.
  private var bare: SampleCell?
  /// Whether all cells look like IP addresses, or like telephone numbers.
  private var hasOnlyCodes = true
  private var hasSpaces = false

  init(_ spelling: ColumnSpelling.Number) { self.spelling = spelling }

  /// Two cells that are more likely versions than numbers.
  var versions: (String, String)? { hasHundredths ? nil : twins ?? successors }

  /// Whether further cells can still change ``versions``.
  var mayHaveVersions: Bool { byValue != nil && !hasHundredths }

  /// Whether it has cells like 950 and 12.000. A program that pads fractions would have written 950.000.
  var isPaddedUnevenly: Bool { hasPaddedFraction && hasBareDigits }

  var hasNegative: Bool { signs.keys.contains { $0 != .plus } }

  /// Whether a load needs to know the spelling.
  var isSpecial: Bool {
    spelling == .comma && marked != nil || grouped != nil || unit != nil || signs[.accounting] != nil
      || signs[.typographicMinus] != nil || hasSpaces
  }

  /// A cell that keeps the column text, unless the user asks for numbers.
  var objection: SampleCell? {
    if let lossy { return lossy }
    // Beside 5%, 0.3 may be 30%.
    if unit != nil { return unit == "%" ? bare : nil }
    if grouped == nil, let cell = signs[.accounting] { return cell }
    if isWhole, !hasNegative, marked == nil, let cell = signs[.plus] { return cell }
    return hasOnlyCodes ? grouped : nil
  }

  /// Takes a cell of a few digits, without a zero in front. Most numbers are such.
  mutating func add(digits cell: SampleCell) {
    hasOnlyCodes = false
    if !hasBareDigits, cell.text != "0" { (bare, hasBareDigits) = (bare ?? cell, true) }
  }

  /// - Returns: nil if the cell is no such number.
  mutating func add(_ number: NumberCell, _ cell: SampleCell) -> Double? {
    guard let reading = number.reading(spelling), case let text = String(decoding: reading.text, as: UTF8.self),
      let value = Double(text), value.isFinite, number.unit == nil || unit == nil || unit == number.unit
    else {
      misfit = misfit ?? cell
      return nil
    }
    let (fraction, mark) = (reading.fraction, reading.groups?.mark)
    if reading.wholeDigitCount > 15 { misfit = misfit ?? cell }
    if lossy == nil, reading.hasLeadingZero || reading.isLikeCode || Self.isRounded(reading, to: value) { lossy = cell }
    if let sign = number.sign, signs[sign] == nil { signs[sign] = cell }
    if let found = number.unit { unit = found } else if bare == nil, value != 0 { bare = cell }
    if marked == nil, !fraction.isEmpty || mark == UInt8(ascii: ".") || mark == UInt8(ascii: ",") {
      marked = (cell, fraction.isEmpty ? text : "\(value)")
    }
    if fraction.last == 48 { hasPaddedFraction = true }
    if grouped == nil, mark != nil { grouped = cell }
    if !fraction.isEmpty || reading.hasExponent || text == "-0" { isWhole = false }
    if cell.text.utf8.contains(where: { $0 == 0x20 || $0 > 127 }) { hasSpaces = true }
    if mark != nil || unit != nil || number.sign != nil || fraction.first == 48 { isNoList = true }
    let isCode = mark == UInt8(ascii: ".") && reading.groups?.count == 3 || mark == 0x20 && reading.wholeDigitCount >= 9
    if !isCode || !fraction.isEmpty { hasOnlyCodes = false }
    guard byValue != nil else { return value }
    if spelling == .comma || text != cell.text || value < 0 || value >= 10_000 || reading.hasExponent
      || fraction.count > 3
    {
      (byValue, twins, successors) = (nil, nil, nil)
    } else if fraction.count > 1, fraction.first == 48 {
      hasHundredths = true
    } else if twins == nil, !fraction.isEmpty, let other = byValue?.updateValue(text, forKey: value), other != text,
      // Prices are written as 4.5 and 4.50 far more often than a version reaches 4.50.
      fraction.first ?? 0 <= UInt8(ascii: "3")
    {
      twins = (other, text)
    } else if !hasHundredths, versions == nil, text.hasSuffix(".9") || text.hasSuffix(".10") {
      let pair = ["\(Int(value)).9", "\(Int(value)).10"]
      if pair.allSatisfy({ byValue?[Double($0) ?? 0] == $0 }) { successors = (pair[0], pair[1]) }
    }
    return value
  }

  static func isRounded(_ reading: NumberCell.Reading, to value: Double) -> Bool {
    guard reading.text.count > 17 || value == 0 else { return false }
    let digits: [UInt8] = reading.text.prefix { $0 | 32 != UInt8(ascii: "e") }.filter(\.isDigit)
    guard let first = digits.firstIndex(where: { $0 != 48 }), let last = digits.lastIndex(where: { $0 != 48 }) else {
      return false
    }
    return last - first >= 17 || value == 0
  }
}
