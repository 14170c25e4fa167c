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

  private static let numberFunctions = ["julianday", "unixepoch"]

  /// - Parameter columns: the columns that the statement reads.
  init(_ text: SQLText, columns: [SQLTable.Column]) { (self.text, self.columns) = (text, columns) }

  func refuse(_ connection: SQLConnection) throws {
    let dates = expressions(functions: Self.dateFunctions) { $0.type == .date }
    // A date may also lie inside a struct or a list.
    if columns.contains(where: { $0.type == .date || $0.type == .json }) { try refuseUnquotedDays(dates) }
    if let places = (dates.map(\.places) + writtenDates).first(where: text.isCalculated) {
      let source = text.source(places)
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
    let names = expressions { !$0.names.isEmpty }
    if let name = names.first(where: { text.isCalculated($0.places) }) {
      throw ToolError(
        .usage, "SQLite cannot calculate with \(text.source(name.places)), which holds the names of an enum",
        hint: "use CASE to give each name a number")
    }
    try refuseTextsBesideNumbers(dates + names + expressions(functions: ["strftime", "time", "substr"]) { _ in false })
    try refuseNumbersBesideTexts()
    try refuseUnreadableArguments(connection)
  }

  /// Quoted days, and the calls of `strftime` that give one.
  private var writtenDates: [ClosedRange<Int>] {
    text.tokens.indices.compactMap { place in
      guard case .text(let literal)? = text[place] else { return nil }
      if text.isWord(place - 2, ["strftime"]), literal.hasPrefix("%Y-"), let end = text.partner(of: place - 1) {
        return place - 2...end
      }
      return (try? DateText.parse(literal)) == nil ? nil : place...place
    }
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
    let comparands = Set(dates.flatMap { text.bounds(after: $0.places) })
    for place in text.tokens.indices where text.isNumber(place) && text.isSymbol(place + 1, "-") {
      guard text.isNumber(place + 2) else { continue }
      let isDay = text.isSymbol(place + 3, "-") && text.isNumber(place + 4)
      let source = text.source(place...place + (isDay ? 4 : 2))
      let isISO = (try? DateText.parse(isDay ? source : source + "-01")) != nil
      guard comparands.contains(place) ? isISO || isDay && !source.contains(" ") : isISO && isDay else { continue }
      throw ToolError(
        .usage, "without quotes, \(source) is a subtraction, not a date",
        hint: "write '\(isISO ? source : "2012-01-31")'")
    }
  }

  /// As in `date(at) >= 20120131`.
  private func refuseTextsBesideNumbers(_ times: [TypedExpressions.Expression]) throws(ToolError) {
    for time in times where !time.isColumn {
      let before = text.comparands(of: time.places).before
      let after = text.bounds(after: time.places).first { text.isNumber($0) || text.isWord($0, Self.numberFunctions) }
      var number: Int?
      // `||` makes a text of a number, and `->>` takes it for a place in a list.
      if let after {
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

  /// As in `paid = 'true'`, `price > '1,000'`, or `unixepoch(at) > '2012-01-31'`.
  private func refuseNumbersBesideTexts() throws(ToolError) {
    let columns = expressions { [.boolean, .integer, .real].contains($0.type) }.filter(\.isColumn)
    for number in columns + expressions(functions: Self.numberFunctions, where: { _ in false }) {
      let places = text.bounds(after: number.places) + [text.comparands(of: number.places).before].compactMap(\.self)
      let mistake = places.first { place in
        guard case .text(let bound)? = text[place] else {
          return !number.isColumn && place > number.places.upperBound
            && text.isWord(place, ["strftime", "date", "datetime"])
            && text.partner(of: place + 1).map { !text.isCalculated(place...$0) } == true
        }
        // `coalesce(unixepoch(at), 'never') = 'never'` asks for the missing values.
        if number.places.contains(where: { text[$0] == text[place] }) { return false }
        // SQLite converts a text to a number only beside a column.
        return !bound.isEmpty && (!number.isColumn || Double(bound) == nil) && !text.isSymbol(place + 1, "|")
          && !text.isCalculated(place...place) && !(place < number.places.lowerBound && text.isSymbol(place - 1, "|>"))
      }
      guard let mistake else { continue }
      throw ToolError(
        .usage,
        "\(text.source(number.places)) is not text, but is compared with the text of \(text.source(mistake...mistake))",
        hint: number.isColumn
          ? "write true, false or a number like 1234.5, without quotes"
          : "convert both sides in the same way, as in: unixepoch(at) >= unixepoch('2012-01-31')")
    }
  }

  /// SQLite's functions give NULL for a time that they cannot read, as in `date('01/31/2012')`.
  private func refuseUnreadableArguments(_ connection: SQLConnection) throws {
    for place in text.tokens.indices where text.isWord(place, ["date", "datetime", "julianday", "unixepoch"]) {
      // A call that names a column does not compile alone.
      guard text.isSymbol(place + 1, "("), let end = text.partner(of: place + 1),
        !(place + 2..<end).contains(where: { text.isWord($0, ["null", "select"]) }),
        case let source = text.source(place...end),
        let call = try? SQLStatement("SELECT \(source)", connection), try call.nextRow() == [.null]
      else { continue }
      throw ToolError(
        .usage, "\(source) is NULL, because SQLite cannot read that time or that modifier",
        hint: "write a time like '2012-01-31 08:00:00', a modifier like '-7 days', or datetime(SECONDS, 'unixepoch')")
    }
  }
}
