import JSON
import ToolKit

/// Finds out whether an answer is wrong because times were compared as text.
///
/// A column of dates has the ``TimeCollation``, but SQLite does not pass that on to an expression such as
/// `coalesce(at, '')` or `max(at)`. It does pass on a collation that the statement names. So the check makes a *twin* of
/// the statement, with `COLLATE time` after each date column and each literal time. Usually both compile to the same
/// program. If they do not, the twin runs too, and another answer draws a warning.
///
/// The twin's answer is never printed: it also takes the values of text columns for times, which `--where` does not.
struct TimeCheck {
  private let collation: TimeCollation
  /// Nil if the statement compares all times as times.
  private let twin: SQLStatement?
  private var answer = Hasher()

  /// - Parameter columns: the columns that the statement reads.
  init(_ text: String, columns: [SQLTable.Column], _ collation: TimeCollation, _ connection: SQLConnection) throws {
    self.collation = collation
    // A date may also lie inside a struct or a list.
    guard columns.contains(where: { $0.type == .date || $0.type == .json }) else {
      twin = nil
      return
    }
    let dateNames = columns.filter { $0.type == .date }.map { SQLNames.folded($0.name) }
    let times = SQLToken.all(in: text).filter { token in
      switch token.kind {
      case .name(let name): dateNames.contains(name)
      case .literal(let literal): SQLTime.time(literal) != nil
      case .symbol: false
      }
    }
    let twinText = Self.collating(Self.expressions(among: times[...], of: text, connection), in: text)
    let isSame = try twinText == text || Self.operands(twinText, connection) == Self.operands(text, connection)
    twin = try isSame ? nil : SQLStatement(twinText, connection)
  }

  /// Takes the next row of the statement's answer.
  mutating func note(_ row: [JSON]) {
    if twin != nil { Self.add(row, to: &answer) }
  }

  /// Call this after the last row.
  func warn() {
    // The twin comes first, since only its run shows the collation the bounds of expressions.
    let isMisled = twinDisagrees()
    if let text = collation.unreadable {
      Messages.warning(
        "a date was compared with \(JSON.string(String(text.prefix(100))).text()) as text: that is no time")
      Messages.hint("write a time like '2012-01-31' or '2012-01-31T08:00:00+01:00', or use datetime()")
    }
    if isMisled {
      Messages.warning("an expression has compared times as text; compared as times, they give another answer")
      Messages.hint(
        "put `collate time` after the expression, as in: coalesce(at, '') collate time >= '2012-01-31 08:00'")
    }
  }

  private func twinDisagrees() -> Bool {
    guard let twin else { return false }
    collation.hasDifferedFromBytes = false
    var other = Hasher()
    do {
      while let row = try twin.nextRow() { Self.add(row, to: &other) }
    } catch {
      // The statement itself has run without an error, so the twin has met other rows.
      return collation.hasDifferedFromBytes
    }
    // The answers also differ by `random()` or by the clock, which alone is no reason to warn.
    return collation.hasDifferedFromBytes && other.finalize() != answer.finalize()
  }

  /// Leaves out the types, since the twin has milliseconds as text.
  private static func add(_ row: [JSON], to hasher: inout Hasher) {
    for value in row { hasher.combine(value.string ?? value.text()) }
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
      // Only texts are collated, so milliseconds get quotes.
      if case .literal(let literal) = token.kind {
        bytes.replaceSubrange(token.range, with: "'\(literal)'".utf8)
      }
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// The operands of a statement's program that name its collations, among other things.
  private static func operands(_ text: String, _ connection: SQLConnection) throws -> [JSON] {
    try connection.explanation("EXPLAIN", of: text, column: 5).filter { !$0.isNull }
  }
}
