import JSON
import ToolKit

/// Finds out whether an answer is wrong because times were compared as text.
///
/// A column of dates has the ``TimeCollation``, but SQLite does not pass that on to an expression such as
/// `coalesce(at, '')` or `max(at)`. It does pass on a collation that the statement names. So the check makes a *twin* of
/// the statement, with `COLLATE time` after each date column and each quoted time. Usually both compile to the same
/// program. If they do not, the twin runs too, and another answer draws a warning. A recursion may end only as long as
/// its times are compared as text, so the twin has a ``StepLimit``.
///
/// The twin's answer is never printed: it also takes the values of text columns for times, which `--where` does not.
struct TimeCheck {
  private let collation: TimeCollation
  /// Nil if the statement compares all times as times.
  private var twin: (statement: SQLStatement, limit: StepLimit)?
  private var answer = Hasher()
  private var unquotedDay: String?
  private let functionComparedWithNumber: String?

  private enum Outcome {
    case agrees, disagrees
    case unfinished(reason: String)
  }

  /// Call this just before the statement runs.
  ///
  /// - Parameter columns: the columns that the statement reads.
  init(_ text: String, columns: [SQLTable.Column], _ collation: TimeCollation, _ connection: SQLConnection) throws {
    self.collation = collation
    let tokens = SQLToken.all(in: text)
    let bounds = WrittenBounds(tokens)
    let dateNames = Set(columns.filter { $0.type == .date }.map { SQLNames.folded($0.name) })
    let otherNames = columns.filter { $0.type != .date }.map { SQLNames.folded($0.name) }
    functionComparedWithNumber = bounds.functionComparedWithNumber(dateNames: dateNames.subtracting(otherNames))
    // A date may also lie inside a struct or a list.
    guard columns.contains(where: { $0.type == .date || $0.type == .json }) else { return }
    unquotedDay = bounds.unquotedDay
    collation.suspects = bounds.texts.filter { !$0.isEmpty && !$0.withUnsafeBytes(SQLTime.isYearOrMonth) }
    let times = tokens.filter { token in
      switch token.kind {
      case .name(let name): dateNames.contains(name)
      case .text(let literal): SQLTime.time(literal) != nil
      case .number, .symbol: false
      }
    }
    let twinText = Self.collating(Self.expressions(among: times[...], of: text, connection), in: text)
    let isSame = try twinText == text || Self.operands(twinText, connection) == Self.operands(text, connection)
    if !isSame { twin = (try SQLStatement(twinText, connection), StepLimit(connection)) }
  }

  /// Takes the next row of the statement's answer.
  mutating func note(_ row: [JSON]) {
    if twin != nil { Self.add(row, to: &answer) }
  }

  /// Call this after the last row.
  func warn() {
    // The twin comes first, since only its run shows the collation the bounds of expressions.
    let outcome = runTwin()
    if let unquotedDay {
      Messages.warning("without quotes, \(unquotedDay) is a subtraction, not a date")
      Messages.hint("write '\(unquotedDay)'")
    } else if let name = functionComparedWithNumber {
      Messages.warning(
        "\(name)() returns text, but is compared with a number; in SQLite, any text is greater than any number")
      Messages.hint("compare the result with quoted text, or convert it to a number with unixepoch() or cast()")
    }
    if let text = collation.unreadable {
      Messages.warning(
        "\(JSON.string(String(text.prefix(100))).text()) is compared with a date, but is "
          + "not a valid time; the two values were compared as plain text"
      )
      Messages.hint("write a time like '2012-01-31' or '2012-01-31T08:00:00+01:00', or use datetime()")
    }
    switch outcome {
    case .agrees: return
    case .disagrees:
      Messages.warning(
        "the result may be wrong: an expression in the statement compares times as "
          + "text; comparing them chronologically gives a different result")
    case .unfinished(let reason):
      Messages.warning("could not check whether an expression wrongly compares times as text: \(reason)")
    }
    Messages.hint("put COLLATE time after the expression, as in: coalesce(at, '') collate time >= '2012-01-31 08:00'")
  }

  private func runTwin() -> Outcome {
    guard let twin else { return .agrees }
    collation.hasDifferedFromBytes = false
    // An expression may well be compared with the beginning of a time, as in `substr(at, 1, 13) = '2012-01-31 08'`.
    collation.suspects = collation.suspects.filter { !$0.withUnsafeBytes(SQLTime.beginsPlainTime) }
    twin.limit.enforce()
    var other = Hasher()
    do {
      while let row = try twin.statement.nextRow() { Self.add(row, to: &other) }
    } catch {
      let message = (error as? ToolError)?.message ?? "\(error)"
      return .unfinished(
        reason: twin.limit.isExceeded
          ? "the check was stopped, because it took far longer than the SQL statement itself" : message)
    }
    // The answers also differ by `random()` or by the clock, which alone is no reason to warn.
    return collation.hasDifferedFromBytes && other.finalize() != answer.finalize() ? .disagrees : .agrees
  }

  private static func add(_ row: [JSON], to hasher: inout Hasher) {
    for value in row { hasher.combine(value.text()) }
  }

  /// The tokens that can take a collation, unlike an alias or a name in USING. SQLite's parser tells them apart.
  private static func expressions(
    among tokens: ArraySlice<SQLToken>, of text: String, _ connection: SQLConnection
  ) -> [SQLToken] {
    let compiles = (try? SQLStatement(collating(Array(tokens), in: text), connection)) != nil
    if compiles { return Array(tokens) }
    guard tokens.count > 1 else { return [] }
    let halves = [tokens.prefix(tokens.count / 2), tokens.dropFirst(tokens.count / 2)]
    return halves.flatMap { expressions(among: $0, of: text, connection) }
  }

  private static func collating(_ tokens: [SQLToken], in text: String) -> String {
    var bytes = Array(text.utf8)
    for token in tokens.reversed() {
      bytes.insert(contentsOf: (TimeCollation.clause + " ").utf8, at: token.range.upperBound)
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// The operands of a statement's program that name its collations, among other things.
  private static func operands(_ text: String, _ connection: SQLConnection) throws -> [JSON] {
    try connection.explanation("EXPLAIN", of: text, column: 5).filter { !$0.isNull }
  }
}
