import Definitions
import SchemaJSON

/// A cell that may be a date as spreadsheets show it: `1/13/2016 5:30 PM`, `13.01.16`, `Jan 13, 2016`, `13-Jan-16`.
struct DateCell {
  private var numbers: [Int] = []
  /// The digits of each number; 0 for the English name of a month.
  private var widths: [Int] = []
  private var mark: UInt8 = 0
  /// The time of day with a space before it, as ``DateText`` reads it.
  private var clock = ""

  private static let months = [
    "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november",
    "december",
  ]

  init?(_ cell: String) {
    guard 6...60 ~= cell.utf8.count, cell.utf8.contains(where: \.isDigit) else { return nil }
    var rest = Array(cell.utf8)[...]
    var marks: [ArraySlice<UInt8>] = []
    for place in 0..<3 {
      let digits = rest.takeDigits()
      let word = digits.isEmpty ? rest.prefix { 97...122 ~= $0 | 32 } : []
      rest = rest.dropFirst(word.count)
      if word.count >= 3, let month = Self.months.firstIndex(where: { $0.utf8.starts(with: word) { $0 == $1 | 32 } }) {
        numbers.append(month + 1)
      } else {
        guard 1...4 ~= digits.count else { return nil }
        numbers.append(digits.reduce(0) { $0 * 10 + Int($1 - 48) })
      }
      widths.append(digits.count)
      guard place < 2 else { break }
      marks.append(rest.prefix { "/.-, ".utf8.contains($0) })
      rest = rest.dropFirst(marks[place].count)
    }
    mark = marks[0].first ?? 0
    guard namesMonth || marks[0] == marks[1] && "/.-".utf8.contains(mark) else { return nil }
    guard !rest.isEmpty else { return }
    rest = rest.drop { $0 == 0x20 || $0 == UInt8(ascii: ",") }
    guard var hour = Int(String(decoding: rest.takeDigits(), as: UTF8.self)) else { return nil }
    var after = String(decoding: rest, as: UTF8.self).uppercased()
    if after.hasSuffix("AM") || after.hasSuffix("PM") {
      guard 1...12 ~= hour else { return nil }
      hour = hour % 12 + (after.hasSuffix("PM") ? 12 : 0)
      after = String(after.dropLast(2).filter { !$0.isWhitespace })
    }
    clock = " \(hour)\(after)"
  }

  private var namesMonth: Bool { widths.contains(0) }
  var hasShortYear: Bool { !widths.contains(4) }
  var hasPoints: Bool { mark == UInt8(ascii: ".") }

  /// The order, if the form of the cell shows it whatever its column has.
  var evidentOrder: ColumnSpelling.DateOrder? {
    widths[0] == 4 ? .yearFirst : widths[0] == 0 ? .monthFirst : widths[1] == 0 ? .dayFirst : nil
  }

  /// Whether people write dates of an order in this form. `1.2.10` is more likely a version, and `3-1-12` a score.
  func isUsual(_ order: ColumnSpelling.DateOrder) -> Bool {
    guard hasShortYear, evidentOrder == nil else { return true }
    if order == .yearFirst { return widths == [2, 2, 2] }
    return widths == [2, 2, 2] || mark == UInt8(ascii: "/")
  }

  /// The milliseconds since 1970; nil if there is no such day.
  func time(_ order: ColumnSpelling.DateOrder, firstYear: Int?) -> Int64? {
    let order = order == .yearFirst && widths == [2, 0, 2] ? order : evidentOrder ?? order
    let (y, m, d) = order == .monthFirst ? (2, 0, 1) : order == .dayFirst ? (2, 1, 0) : (0, 1, 2)
    guard 1...2 ~= widths[d], widths[m] <= 2, numbers[m] <= 12 else { return nil }
    var year = numbers[y]
    if widths[y] != 4 {
      guard widths[y] == 2, let firstYear else { return nil }
      year = firstYear + (year + 100 - firstYear % 100) % 100
    }
    return try? DateText.parse("\(year)-\(numbers[m])-\(numbers[d])\(clock)")
  }

  /// The day of a cell like `20160304`.
  static func compactDay(_ text: String) -> Int64? {
    guard text.utf8.count == 8, DateText.looksLikeYear(text) else { return nil }
    return isoTime("\(text.prefix(4))-\(text.dropFirst(4).prefix(2))-\(text.suffix(2))")
  }

  /// The time of a cell in ISO 8601.
  static func isoTime(_ text: String) -> Int64? {
    guard text.utf8.count >= 8, text.utf8.first?.isDigit == true, let mark = text.utf8.dropFirst(4).first,
      mark == UInt8(ascii: "-") || mark == UInt8(ascii: "/"), text.utf8.prefix(4).allSatisfy(\.isDigit)
    else { return nil }
    return try? DateText.parse(text)
  }
}
