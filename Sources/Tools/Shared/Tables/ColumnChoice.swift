import Definitions
import SchemaJSON

/// The type and the spelling of a column, decided from all its cells. Where two readings remain, it is text, which loses nothing.
struct ColumnChoice {
  let column: ColumnSurvey
  private(set) var kind = ColumnSurvey.Kind.string
  private(set) var spelling = ColumnSpelling()
  /// Why it is text, where that may surprise.
  private(set) var reason: String?
  /// Another reading that the user may have meant, and the option for it.
  private(set) var warning: String?
  /// Whether it is text only for lack of a choice between two readings.
  private(set) var isUndecided = false
  private var example: String?
  private var hasNegative: Bool

  init(_ column: ColumnSurvey, _ customs: TableCustoms) {
    (self.column, hasNegative) = (column, column.hasNegative)
    let kinds = Set(column.kinds)
    if column.hasOtherThanText {
      kind = kinds == [.int, .float64] ? .float64 : kinds == [.int, .bigint] ? .bigint : .json
      if kinds.count == 1 { kind = column.kinds[0] }
    } else if column.choice?.form == "text" || givenType == "string" {
      kind = .string
    } else if kinds == [.int] || kinds.isEmpty && column.choice?.number != nil {
      chooseNumber(customs)
    } else if kinds == [.date] || kinds.isEmpty && column.choice?.date != nil {
      chooseDate(customs)
    } else if kinds == [.bool] {
      kind = .bool
    } else {
      explainText(isOfTable: customs.separator != nil)
    }
    takeGivenType()
    if column.isInKey, !column.hasOtherThanText, !isUnique {
      (kind, spelling, example, warning) = (.string, ColumnSpelling(), nil, nil)
      reason = "converting the cells could give different rows the same key"
    }
    if kind != .string { spelling.missing = column.missing.words }
    if [.int, .float64, .date].contains(kind), customs.separator != nil {
      spelling.missing += column.given.missing.filter { !column.missing.words.contains($0) }
    }
    spelling.header = column.header
  }

  var name: String { column.name }
  var givenType: String? { column.givenType }
  var type: String { givenType == "uint" ? keyType : kind.rawValue }
  var keyType: String { kind == .int && !hasNegative && givenType != "int" ? "uint" : kind.rawValue }
  var valueCount: Int { kind == .string ? keyCount + column.emptyTextCount : column.count }
  /// The rows whose cell can be in a key.
  var keyCount: Int {
    guard kind == .string else { return [.int, .date].contains(kind) ? column.count : 0 }
    return column.count + column.commonWordCount + column.missing.count
  }
  var isUnique: Bool { kind == .string ? column.seen != nil : column.keepsCellsApart(spelling.date) }

  /// Whether it is what `--spelling` has asked for.
  var followsUser: Bool {
    guard let choice = column.choice else { return true }
    return choice.number != nil ? kind == .int || kind == .float64 : kind == (choice.date == nil ? .string : .date)
  }

  /// What people read after its type.
  var remarks: String {
    let origin = column.header.map {
      $0.isEmpty ? "; the column has no name" : "; renamed, because another column is also called \($0)"
    }
    let words = kind == .string ? [] : column.missing.words
    let none = words.isEmpty ? nil : "; \(words.joined(separator: " or ")) means no value"
    return [reason.map { ", since \($0)" }, example.map { "; \($0)" }, none, origin].compactMap(\.self).joined()
  }

  /// Takes the type of `--type` if it holds every cell.
  private mutating func takeGivenType() {
    guard let given = givenType.flatMap({ ColumnSurvey.Kind(rawValue: $0 == "uint" ? "int" : $0) }), given != kind
    else {
      return
    }
    if given == .json { (spelling, example) = (ColumnSpelling(), nil) }
    guard column.count == 0 || given == .json || given == .float64 && kind == .int else { return }
    (kind, reason, warning, isUndecided) = (given, nil, nil, false)
  }

  private func option(_ form: String) -> String { SurveyOptions.typed("spelling", "\(name)=\(form)") }

  private mutating func leaveUndecided(_ cell: SampleCell, _ readings: [(meaning: String, form: String)]) {
    (reason, isUndecided) = ("\(cell)", true)
    warning =
      "the column is read as text, because a cell is ambiguous: \(cell), which means "
      + readings.map { "\($0.meaning) with \(option($0.form))" }.joined(separator: ", or ")
  }

  private mutating func explainText(isOfTable: Bool) {
    let (samples, count) = column.texts
    if column.kinds.isEmpty, let word = column.given.missing.first(where: column.missing.words.contains) {
      warning =
        "the column has no values that show its type, so it is read as text, and \(word) is stored as text, "
        + "not as a missing value; to read the column as numbers, pass \(option("1,234.5"))"
    }
    guard let cell = samples.first ?? column.firstOther,
      column.kinds.count > 1 || column.choice != nil
        || cell.text.first?.isNumber == true && !cell.text.contains(where: \.isLetter)
    else { return }
    reason = "\(cell)"
    guard isOfTable, column.kinds.count == 2, 1..<ColumnSurvey.sampleCount ~= samples.count, 2 * count < column.count,
      !samples.contains(where: { $0.text.count > 40 || $0.text.contains(where: \.isNumber) })
    else { return }
    let options = samples.map { SurveyOptions.typed("missing", $0.text) }.joined(separator: " ")
    warning = "the column is read as text, because \(cell); if that text marks a missing value, pass \(options)"
  }

  private mutating func chooseNumber(_ customs: TableCustoms) {
    let chosen = column.choice?.number
    let allowed = column.numbers.filter { chosen ?? $0.spelling == $0.spelling }
    let fitting = allowed.filter { $0.misfit == nil }
    guard let survey = fitting.first(where: { $0.spelling == customs.number }) ?? fitting.first else {
      reason = allowed.compactMap(\.misfit).max { $0.line < $1.line }?.description
      return
    }
    guard chosen != nil || accepts(survey, other: fitting.first { $0.spelling != survey.spelling }, customs) else {
      return
    }
    (kind, hasNegative) = (survey.isWhole ? .int : .float64, survey.hasNegative)
    // A load needs the decimal mark to tell whether -999.000 is the -999 that means no value.
    let needsMark = survey.marked != nil && column.given.missing.contains { $0.utf8.last?.isDigit == true }
    guard survey.isSpecial || needsMark || survey.spelling == chosen ?? customs.given.number else { return }
    (spelling.number, spelling.unit) = (survey.spelling, survey.unit)
    example = survey.marked.map { "\($0.cell.text) is \($0.value)" } ?? survey.unit.map { "in \($0)" }
  }

  /// Whether a reading that all cells allow can be taken without asking.
  private mutating func accepts(_ survey: NumberSurvey, other: NumberSurvey?, _ customs: TableCustoms) -> Bool {
    let form = survey.spelling.rawValue
    if let cell = survey.objection {
      reason = "\(cell)"
      if !survey.isWhole {
        warning =
          "the column is read as text, because \(cell), which could lose its meaning as a "
          + "number; to read the column as numbers anyway, pass \(option(form))"
      }
      return false
    }
    guard let (cell, value) = survey.marked else { return true }
    let namesVersion = name.hasSuffix("Version") || name.lowercased().split { !$0.isLetter }.last == "version"
    if survey.versions != nil || namesVersion && !survey.isSpecial {
      reason =
        survey.versions.map { "\($0.0) and \($0.1) may be version numbers" } ?? "its name suggests version numbers"
      warning =
        "the column is read as text, because \(reason ?? ""); to read the column as numbers, pass \(option(form))"
      return false
    }
    let isCommaSeparated = customs.separator == UInt8(ascii: ",")
    if let (one, twin) = survey.twins {
      warning = "\(one) and \(twin) are read as the same number; \(option("text")) keeps them apart"
    }
    let isCustom = customs.number == survey.spelling
    guard let other, let otherValue = other.marked?.value else {
      guard !isCustom, survey.spelling == .comma, isCommaSeparated, !survey.isNoList else { return true }
      leaveUndecided(cell, [(value, form), ("a list", "text")])
      return false
    }
    // Programs write decimal points. Spreadsheets with decimal commas put semicolons between cells.
    let isLikely =
      !survey.isPaddedUnevenly && (isCustom || !cell.text.contains(",") && customs.separator != UInt8(ascii: ";"))
    if customs.given.number != nil || isLikely && (isCustom || isCommaSeparated) { return true }
    guard isLikely || isCustom || isCommaSeparated else {
      leaveUndecided(cell, [(value, form), (otherValue, other.spelling.rawValue)])
      return false
    }
    warning = "\(cell), which is read as \(value); to read it as \(otherValue), pass \(option(other.spelling.rawValue))"
    return true
  }

  private mutating func chooseDate(_ customs: TableCustoms) {
    let dates = column.dates
    guard dates.misfit == nil else { return reason = dates.misfit?.description }
    // `13 Jan 2016` does not show what a later 3/4/2016 means.
    var order = column.choice?.date ?? dates.orders.first { $0 == customs.given.date }
    if let (date, cell) = dates.open {
      func meaning(_ order: ColumnSpelling.DateOrder) -> String {
        date.time(order, firstYear: dates.firstYear).flatMap(DateText.text) ?? ""
      }
      order = dates.orders.first { dates.orders.count == 1 || $0 == customs.date }
      // Countries that write points put the day first.
      order = order ?? dates.orders.first { $0 == .dayFirst && date.hasPoints && !dates.hasShortYear }
      guard let order else { return leaveUndecided(cell, dates.orders.map { (meaning($0), $0.rawValue) }) }
      example = "\(cell.text) is \(meaning(order))"
    } else if let (date, cell) = dates.first, let time = date.time(order ?? .dayFirst, firstYear: dates.firstYear) {
      example = DateText.text(time).map { "\(cell.text) is \($0)" }
    }
    (kind, spelling.date) = (.date, order)
    guard dates.hasShortYear || customs.hasFirstYear else { return }
    spelling.firstYear = dates.firstYear
    guard !customs.hasFirstYear else { return }
    warning =
      "two-digit years are read as \(dates.firstYear) to \(dates.firstYear + 99); "
      + "pass --first-year 1900 to read them as 1900 to 1999"
  }
}
