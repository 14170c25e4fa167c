import JSON
import ToolKit

/// Refuses an answer that is wrong because times were compared as text.
///
/// A column of dates has the ``TimeCollation``, but SQLite does not pass that on to an expression such as
/// `coalesce(at, '')` or `max(at)`. It does pass on a collation that the statement names. So the check makes a *twin* of
/// the statement, with `COLLATE time` after each date column and each quoted time. Usually both compile to the same
/// program. If they do not, both run before any row is printed, and must give the same answer. A recursion may end only as long as
/// its times are compared as text, so the twin has a ``StepLimit``.
///
/// The twin's answer is never printed: it also takes the values of text columns for times, which `--where` does not.
struct TimeCheck {
  private let collation: TimeCollation
  /// Nil if the statement compares all times as times.
  private var twin: SQLStatement?
  private let connection: SQLConnection

  /// - Parameter columns: the columns that the statement reads.
  init(_ text: String, columns: [SQLTable.Column], _ collation: TimeCollation, _ connection: SQLConnection) throws {
    (self.collation, self.connection) = (collation, connection)
    let words = SQLText(text)
    let dateNames = Set(columns.filter { $0.type == .date }.map { SQLNames.folded($0.name) })
    // A date may also lie inside a struct or a list.
    guard columns.contains(where: { $0.type == .date || $0.type == .json }) else { return }
    collation.suspects = words.bounds.filter { !$0.isEmpty && !$0.withUnsafeBytes(SQLTime.isYearOrMonth) }
    let times = words.tokens.filter { token in
      switch token.kind {
      case .name(let name): dateNames.contains(name)
      case .text(let literal): SQLTime.time(literal) != nil
      case .number, .symbol: false
      }
    }
    let twinText = Self.collating(Self.expressions(among: times[...], of: text, connection), in: text)
    let isSame = try twinText == text || Self.operands(twinText, connection) == Self.operands(text, connection)
    if !isSame { twin = try SQLStatement(twinText, connection) }
  }

  /// Leaves the statement ready to run from its start.
  func run(beside statement: SQLStatement) throws {
    guard let twin else { return }
    let hint = "put COLLATE time after the expression, as in: coalesce(at, '') collate time >= '2012-01-31 08:00'"
    let (limit, suspects) = (StepLimit(connection), collation.suspects)
    defer { withExtendedLifetime(limit) { collation.suspects = suspects } }
    let answer = try Self.hash(of: statement)
    collation.hasDifferedFromBytes = false
    // An expression may well be compared with the beginning of a time, as in `substr(at, 1, 13) = '2012-01-31 08'`.
    collation.suspects = suspects.filter { !$0.withUnsafeBytes(SQLTime.beginsPlainTime) }
    limit.enforce()
    let other: Int
    do { other = try Self.hash(of: twin) } catch let error as ToolError where limit.isExceeded || error.status == .usage
    {
      let reason = limit.isExceeded ? "the statement does not end if times are compared as times" : error.message
      throw ToolError(.usage, "an expression may compare times as text: \(reason)", hint: hint)
    }
    try collation.requireReadableBounds()
    // The answers also differ by `random()` or by the clock, which alone is no mistake.
    guard collation.hasDifferedFromBytes, other != answer else { return }
    throw ToolError(
      .usage, "an expression compares times as text, and comparing them chronologically gives a different result",
      hint: hint)
  }

  private static func hash(of statement: SQLStatement) throws -> Int {
    var hasher = Hasher()
    while let row = try statement.nextRow() { for value in row { hasher.combine(value.text()) } }
    return hasher.finalize()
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
