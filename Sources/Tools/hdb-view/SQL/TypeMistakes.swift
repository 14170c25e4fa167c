import JSON
import SchemaJSON
import ToolKit

/// Refuses the statements whose words show that SQLite would take a value for one of another type.
///
/// SQLite never refuses such a statement: in arithmetic, the text of a date is its year, and any text is greater than any
/// number. A collation is shown neither a number nor where a text comes from, so these checks look at the tokens.
struct TypeMistakes {
  private let text: SQLText
  private let columns: [SQLTable.Column]

  private static let dateFunctions = ["date", "datetime", "current_date", "current_timestamp"]

  /// - Parameter columns: the columns that the statement reads.
  init(_ text: SQLText, columns: [SQLTable.Column]) { (self.text, self.columns) = (text, columns) }

  func refuse(_ connection: SQLConnection) throws {
    let dates = expressions(functions: Self.dateFunctions) { $0.type == .date }
    // A date may also lie inside a struct or a list.
    if columns.contains(where: { $0.type == .date || $0.type == .json }) { try refuseUnquotedDays(dates) }
    if let date = dates.first(where: { text.isCalculated($0.places) }) {
      let source = text.source(date.places)
      throw ToolError(
        .usage, "SQLite cannot calculate with the date \(source), and would use only its year",
        hint: "write julianday(\(source)) for days, unixepoch(\(source)) for seconds, or date(\(source), '+7 days')")
    }
    for date in dates where text.isWord(date.places.lowerBound - 2, ["cast"]) {
      guard text.isWord(date.places.upperBound + 2, ["date", "datetime", "timestamp"]) else { continue }
      throw ToolError(
        .usage, "SQLite has no type for dates, so this cast would give only the year",
        hint: "write date(\(text.source(date.places)))")
    }
    if let name = expressions(where: { !$0.names.isEmpty }).first(where: { text.isCalculated($0.places) }) {
      throw ToolError(
        .usage, "SQLite cannot calculate with \(text.source(name.places)), which holds the names of an enum",
        hint: "use CASE to give each name a number")
    }
    try refuseTextsBesideNumbers(dates + expressions(functions: ["strftime", "time"]) { _ in false })
    try refuseNumbersBesideTexts()
    try refuseUnreadableArguments(connection)
  }

  private func expressions(
    functions: [String] = [], where isMeant: (SQLTable.Column) -> Bool
  ) -> [TypedExpressions.Expression] {
    let names = [true, false].map { wanted in
      Set(columns.filter { isMeant($0) == wanted }.map { SQLNames.folded($0.name) })
    }
    return TypedExpressions(in: text, columns: names[0].subtracting(names[1]), functions: functions).all
  }

  /// SQLite takes `2012-01-31` for a subtraction, and `2012-01` too.
  private func refuseUnquotedDays(_ dates: [TypedExpressions.Expression]) throws(ToolError) {
    let comparands = Set(dates.compactMap { text.comparands(of: $0.places).after })
    for place in text.tokens.indices where text.isNumber(place) && text.isSymbol(place + 1, "-") {
      guard text.isNumber(place + 2) else { continue }
      let isDay = text.isSymbol(place + 3, "-") && text.isNumber(place + 4)
      let source = text.source(place...place + (isDay ? 4 : 2))
      guard isDay || comparands.contains(place), (try? DateText.parse(isDay ? source : source + "-01")) != nil else {
        continue
      }
      throw ToolError(.usage, "without quotes, \(source) is a subtraction, not a date", hint: "write '\(source)'")
    }
  }

  /// As in `date(at) >= 20120131`.
  private func refuseTextsBesideNumbers(_ times: [TypedExpressions.Expression]) throws(ToolError) {
    for time in times where !time.isColumn {
      let (after, before) = text.comparands(of: time.places)
      var number: Int?
      // `||` makes a text of a number, and `->>` takes it for a place in a list.
      if let after, text.isNumber(after) || text.isWord(after, ["julianday", "unixepoch"]) {
        let end = text.isNumber(after) ? after : text.partner(of: after + 1) ?? after
        if !text.isSymbol(end + 1, "|") { number = after }
      } else if let before, text.isNumber(before), !text.isSymbol(before - 1, "|>") {
        number = before
      }
      // `coalesce(at, 0) = 0` asks for the missing values.
      guard let number, !time.places.contains(where: { text[$0] == text[number] }) else { continue }
      throw ToolError(
        .usage,
        "\(text.source(time.places)) is text, but is compared with a number; in SQLite, any text is greater than any number",
        hint: "write the bound in quotes, like '2012-01-31', or convert the text with unixepoch() or cast()")
    }
  }

  /// As in `paid = 'true'`, or `price > '1,000'`.
  private func refuseNumbersBesideTexts() throws(ToolError) {
    for number in expressions(where: { [.boolean, .integer, .real].contains($0.type) }) where number.isColumn {
      guard let place = text.comparands(of: number.places).after, case .text(let bound)? = text[place],
        !bound.isEmpty, Double(bound) == nil, !text.isSymbol(place + 1, "|")
      else { continue }
      throw ToolError(
        .usage, "\(text.source(number.places)) holds no text, but is compared with \(text.source(place...place))",
        hint: "write true, false or a number like 1234.5, without quotes")
    }
  }

  /// SQLite's functions give NULL for a time that they cannot read, as in `date('01/31/2012')`.
  private func refuseUnreadableArguments(_ connection: SQLConnection) throws {
    for place in text.tokens.indices where text.isWord(place, ["date", "datetime", "julianday", "unixepoch"]) {
      guard text.isSymbol(place + 1, "("), text.partner(of: place + 1) == place + 3, text[place + 2] != nil,
        !text.isWord(place + 2, ["null"]),
        let call = try? SQLStatement("SELECT \(text.source(place...place + 3))", connection),
        try call.nextRow() == [.null]
      else { continue }
      throw ToolError(
        .usage, "\(text.source(place...place + 3)) is NULL, because SQLite cannot read that time",
        hint: "write a time like '2012-01-31 08:00:00', or datetime(SECONDS, 'unixepoch')")
    }
  }
}
