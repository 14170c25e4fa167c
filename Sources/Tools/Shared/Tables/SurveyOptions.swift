import ArgumentParser
import ByteCoding
import Definitions

/// What a user can tell a ``TableSurvey``.
package struct SurveyOptions: ParsableArguments {
  /// An argument of `--spelling`.
  struct Choice {
    /// Nil for each column that allows this reading among others.
    let column: String?
    let form: String

    var number: ColumnSpelling.Number? { .init(rawValue: form) }
    var date: ColumnSpelling.DateOrder? { .init(rawValue: form.uppercased()) }

    init(_ text: String) throws {
      let sign = text.lastIndex(of: "=")
      column = sign.map { TableHeader.fieldName(String(text[..<$0])) }
      form = sign.map { String(text[$0...].dropFirst()) } ?? text
      guard number != nil || date != nil || form == "text" && column != nil else {
        throw ValidationError(
          "expected COLUMN=text, COLUMN=FORM or only FORM, where FORM is "
            + "1,234.5 or 1.234,5 or M/D/Y or D/M/Y or Y/M/D")
      }
    }
  }

  /// An argument of `--type`.
  struct GivenType {
    let column: String
    let name: String

    static let names = ["string", "int", "uint", "float64", "date", "bool", "json"]

    init(_ text: String) throws {
      guard let sign = text.lastIndex(of: "="), case let name = String(text[sign...].dropFirst()),
        Self.names.contains(name)
      else { throw ValidationError("expected COLUMN=TYPE, where TYPE is one of \(Self.names.joined(separator: ", "))") }
      (column, self.name) = (TableHeader.fieldName(String(text[..<sign])), name)
    }
  }

  @Option(
    help: ArgumentHelp(
      "A column of the primary key; repeatable (default: a suitable column, or a generated id).", valueName: "column"))
  var key: [String] = []

  @Option(
    help: ArgumentHelp("The type of a column, such as price=float64; repeatable.", valueName: "column=type"),
    transform: { try GivenType($0) })
  var type: [GivenType] = []

  @Option(
    help: ArgumentHelp(
      "How to read a column: as text, as numbers like 1,234.5 or 1.234,5, or as "
        + "dates in the order M/D/Y, D/M/Y or Y/M/D; repeatable.", valueName: "column=form"),
    transform: { try Choice($0) })
  var spelling: [Choice] = []

  @Option(
    parsing: .unconditionalSingleValue,
    help: ArgumentHelp(
      "Treat this text as a missing value in columns of numbers or dates; repeatable.", valueName: "word"))
  var missing: [String] = []

  @Option(help: ArgumentHelp("The earliest year that a two-digit year can mean (default: 1969).", valueName: "year"))
  var firstYear: Int?

  package init() {}

  package func validate() throws {
    if let firstYear, !ColumnSpelling.firstYears.contains(firstYear) {
      throw ValidationError("--first-year must be a year with four digits")
    }
  }

  /// The name of an option that the user has given.
  package var firstGiven: String? {
    if !key.isEmpty { return "--key" }
    if !type.isEmpty { return "--type" }
    return !spelling.isEmpty ? "--spelling" : !missing.isEmpty ? "--missing" : firstYear.map { _ in "--first-year" }
  }

  func type(of column: String) -> String? { type.last { $0.column.isExactly(column) }?.name }

  func choice(for column: String) -> Choice? { spelling.last { $0.column?.isExactly(column) == true } }

  /// An option as it is typed into a shell.
  static func typed(_ option: String, _ value: String) -> String {
    "--\(option) '\(value.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''"))'"
  }
}
