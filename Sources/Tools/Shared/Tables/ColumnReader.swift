import Definitions
import JSON
import SchemaJSON

/// Reads the cells of one column into the values of a field that exists.
///
/// A cell such as `1.234` or `3/4/2016` has two readings. The field's spelling decides where the table gives no cause for doubt.
/// Otherwise the table's other cells do, so the cell may have to wait for later rows. Whatever a ``TableWriter`` writes is read,
/// too: numbers as in JSON, and dates as in ISO 8601.
struct ColumnReader {
  /// What all columns of a table have shown.
  struct Signs {
    /// Nil unless the columns agree.
    var mark: ColumnSpelling.Number?
    var order: ColumnSpelling.DateOrder?
    /// Whether a cell can wait no longer.
    var isFinal = false
  }

  enum Reading {
    /// - Parameter doubt: what to say after the name of the field, if the cell may have been meant otherwise.
    case value(JSON, doubt: String? = nil)
    case waits
  }

  let field: RequestField
  private let spelling: ColumnSpelling
  private let separator: UInt8
  /// The decimal marks of the cells that have only one reading.
  private(set) var marks: [ColumnSpelling.Number] = []
  /// The orders in which the cells so far are dates.
  private(set) var orders: [ColumnSpelling.DateOrder] = [.monthFirst, .dayFirst]
  /// How an earlier cell with two readings was read.
  private var assumed: (mark: ColumnSpelling.Number?, order: ColumnSpelling.DateOrder?)
  /// Nil once the cells cannot be version numbers.
  private var versions: NumberSurvey?
  /// Whether a cell shows that the column counts to 100, and not to 1.
  private var hasPercentage = false

  init(_ field: RequestField, separator: UInt8) {
    (self.field, spelling, self.separator) = (field, field.spelling ?? ColumnSpelling(), separator)
    // A spelling of numbers says that the user, or the first table, has ruled versions and codes out.
    if case .number(isWhole: false) = field.cell, spelling.number == nil { versions = NumberSurvey(.point) }
  }

  /// Learns from a cell before it is read.
  ///
  /// - Returns: whether a cell that waits may be readable now.
  mutating func observe(_ cell: String) -> Bool {
    switch field.cell {
    case .number: spelling.missingWord(cell) == nil && observe(number: cell)
    case .date: observe(date: cell)
    default: false
    }
  }

  mutating func read(_ cell: String, _ signs: Signs) throws(FormError) -> Reading {
    switch field.cell {
    case .number(let isWhole): try number(cell, isWhole: isWhole, signs)
    case .date: try date(cell, signs)
    case .list(.number): .value(try field.cell.value(cell), doubt: doubt(aboutItemsOf: cell))
    default: .value(try field.cell.value(cell))
    }
  }

  // MARK: Numbers

  private func parts(_ cell: String) -> NumberCell? { NumberCell(cell, units: spelling.unit.map { [$0] } ?? []) }

  /// Whether a cell has only digits, with a minus and a decimal point where programs write those, and no zero in front.
  private func isPlain(_ cell: String) -> Bool {
    var (digitCount, hasPoint, beginsWithZero) = (0, false, false)
    for byte in cell.utf8.dropFirst(cell.utf8.first == UInt8(ascii: "-") ? 1 : 0) {
      if byte == UInt8(ascii: "."), !hasPoint, marks == [.point], assumed.mark != .comma {
        hasPoint = true
      } else if !byte.isDigit || beginsWithZero && !hasPoint {
        return false
      } else {
        beginsWithZero = digitCount == 0 && byte == 48
        digitCount += 1
      }
    }
    return 1...15 ~= digitCount && spelling.unit != "%"
  }

  private mutating func observe(number cell: String) -> Bool {
    guard versions != nil || !isPlain(cell), let parts = parts(cell) else { return false }
    let before = (marks.count, versions == nil, hasPercentage)
    let fitting = ColumnSpelling.Number.allCases.filter { parts.reading($0) != nil }
    if fitting.count == 1, !marks.contains(fitting[0]) { marks.append(fitting[0]) }
    _ = versions?.add(parts, SampleCell(line: 0, text: cell))
    if versions?.mayHaveVersions == false { versions = nil }
    if spelling.unit == "%", !hasPercentage {
      hasPercentage = parts.unit != nil || fitting.allSatisfy { abs(parts.reading($0)?.value ?? 0) > 1 }
    }
    return before != (marks.count, versions == nil, hasPercentage)
  }

  private mutating func number(_ cell: String, isWhole: Bool, _ signs: Signs) throws(FormError) -> Reading {
    if let pair = versions?.versions, cell == pair.0 || cell == pair.1 {
      guard signs.isFinal else { return .waits }
      let doubt = "is a number, but \(pair.0) and \(pair.1) look like version numbers; \(adviceForCodes)"
      return .value(try field.cell.value(cell), doubt: doubt)
    }
    if isPlain(cell), let json = try? JSON(parsingExactly: Array(cell.utf8)) { return .value(json) }
    let unit = spelling.unit.map { " in \($0)" } ?? ""
    let wrong = FormError(
      "expected a number\(spelling.number.map { " like \($0.rawValue)" } ?? "")\(unit), found \(cell)")
    guard let parts = parts(cell) else { return .value(try field.cell.value(cell)) }
    var (mark, doubt) = (parts.reading(.point) == nil ? ColumnSpelling.Number.comma : .point, String?.none)
    if parts.isAmbiguous {
      guard let chosen = self.mark(of: parts, isWhole: isWhole, signs) else { return .waits }
      (mark, assumed.mark) = (chosen.mark, chosen.mark)
      if !chosen.isCertain { doubt = ambiguity(of: cell, parts) }
    } else if assumed.mark == mark.other, parts.reading(mark.other) == nil {
      doubt = "has \(cell), but an earlier cell of this column was read in the format \(mark.other.rawValue)"
    }
    guard let reading = parts.reading(mark), let json = try? JSON(parsingExactly: reading.text) else { throw wrong }
    if isWhole, doubt == nil, parts.isAmbiguous ? !reading.fraction.isEmpty : reading.value != reading.value.rounded() {
      throw FormError("expected a whole number, but \(cell) is a fraction in the format \(mark.rawValue)")
    }
    if spelling.unit == "%", !hasPercentage, reading.value != 0 {
      guard signs.isFinal else { return .waits }
      doubt = "holds percentages, but no cell has a % sign or is above 1; write 50% for 0.5, or 0.5% if you mean that"
    }
    return .value(json, doubt: doubt ?? self.doubt(aboutCode: cell, parts, reading))
  }

  /// The decimal mark for a cell with two readings; nil if later rows may show it.
  private func mark(
    of cell: NumberCell, isWhole: Bool, _ signs: Signs
  ) -> (mark: ColumnSpelling.Number, isCertain: Bool)? {
    // Programs write decimal points. Spreadsheets with decimal commas put semicolons between cells.
    let custom: ColumnSpelling.Number = separator == UInt8(ascii: ";") ? .comma : .point
    if let shown = marks.first { return (shown, marks.count == 1 && assumed.mark != shown.other) }
    let isOfProgram = spelling.number == nil && custom == .point && cell.reading(.point)?.groups == nil
    if spelling.number == custom || isOfProgram && separator == UInt8(ascii: ",") { return (custom, true) }
    if let shown = signs.mark, shown == spelling.number ?? custom || signs.isFinal { return (shown, true) }
    guard signs.isFinal else { return nil }
    if let stored = spelling.number { return (stored, false) }
    // Between semicolons, a program may write 12 as 12.000.
    let mayBePadded = custom == .comma && assumed.mark != .comma && cell.reading(.point)?.fraction == [48, 48, 48]
    let isThousands = isWhole && cell.reading(custom)?.groups != nil && !mayBePadded
    return isOfProgram || isThousands ? (custom, true) : (.point, false)
  }

  private func ambiguity(of cell: String, _ parts: NumberCell) -> String {
    let values = [ColumnSpelling.Number.point, .comma].compactMap { parts.reading($0)?.value }
    return "has \(cell), which can mean \(values.sorted().map { JSON.double($0).text() }.joined(separator: " or ")); "
      + "write the number without a thousands separator, or with another count of decimals"
  }

  private var adviceForCodes: String {
    "to keep such values, pass \(SurveyOptions.typed("spelling", field.name + "=text")) when you add the table"
  }

  /// A number does not tell a code from others.
  private func doubt(aboutCode cell: String, _ parts: NumberCell, _ reading: NumberCell.Reading) -> String? {
    let isRounded = reading.fraction.isEmpty && NumberSurvey.isRounded(reading, to: reading.value)
    // Beside -7, a plus is only a sign.
    let isCode = reading.hasLeadingZero || reading.isLikeCode || isRounded || parts.sign == .plus && field.isUnsignedKey
    guard isCode, spelling.number == nil else { return nil }
    return "is a number, so \(cell) would be stored as \(JSON.double(reading.value).text()); \(adviceForCodes)"
  }

  private func doubt(aboutItemsOf list: String) -> String? {
    list.split(whereSeparator: "|;, ".contains).lazy.map(String.init).compactMap { item in
      parts(item).flatMap { parts in parts.reading(.point).flatMap { doubt(aboutCode: item, parts, $0) } }
    }.first
  }

  // MARK: Dates

  private mutating func observe(date cell: String) -> Bool {
    guard orders.count > 1, DateCell.isoTime(cell) == nil, let parts = DateCell(cell), parts.evidentOrder == nil,
      case let fitting = orders.filter({ parts.time($0, firstYear: spelling.firstYear) != nil }), fitting.count == 1
    else { return false }
    orders = fitting
    return true
  }

  private mutating func date(_ cell: String, _ signs: Signs) throws(FormError) -> Reading {
    if let time = DateCell.isoTime(cell) { return .value(Self.json(time)) }
    if let count = Int64(cell) {
      if let day = DateCell.compactDay(cell) { return .value(Self.json(day)) }
      // A `TableWriter` writes milliseconds only for times that have no text.
      guard DateText.text(count) != nil else {
        return .value(.integer(count), doubt: "is a date, but \(cell) milliseconds are beyond the year 9999")
      }
      guard spelling.date == nil, spelling.firstYear == nil, cell.utf8.count > 4 || cell == "0",
        count != 0 || cell == "0"
      else {
        throw FormError("expected a date, found the number \(cell)")
      }
      return .value(.integer(count))
    }
    guard let parts = DateCell(cell) else { return .value(.string(cell)) }
    var order = spelling.date ?? parts.evidentOrder
    if parts.evidentOrder == nil, spelling.date == nil || spelling.date == .monthFirst && parts.hasPoints {
      // Countries that write points put the day first.
      let custom: ColumnSpelling.DateOrder? = parts.hasPoints && spelling.date == nil ? .dayFirst : nil
      let times = orders.map { parts.time($0, firstYear: spelling.firstYear) }
      order = assumed.order ?? (orders.count == 1 ? orders[0] : custom ?? (signs.isFinal ? signs.order : nil))
      if order == nil, times[0] == times[1] { return .value(times[0].map(Self.json) ?? .string(cell)) }
      guard order != nil || signs.isFinal else { return .waits }
      assumed.order = order
    }
    // The field's type names the fault of a text.
    guard let order else { return .value(.string(cell)) }
    if let time = parts.time(order, firstYear: spelling.firstYear) { return .value(Self.json(time)) }
    guard parts.evidentOrder != .yearFirst else { return .value(.string(cell)) }
    let year = parts.hasShortYear && spelling.firstYear == nil ? " with four digits for the year" : ""
    throw FormError("expected a date in the order \(order.rawValue)\(year), found \(cell)")
  }

  private static func json(_ time: Int64) -> JSON { DateText.request(for: time) }
}
