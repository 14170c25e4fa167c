import ArgumentParser
import JSON
import Registry
import Tables
import ToolKit

/// The table of `schema infer` and `schema add`, and how to read it.
struct TableOptions: ParsableArguments {
  @Option(help: ArgumentHelp("The name of the collection (default: the name of the file).", valueName: "name"))
  var name: String?

  @OptionGroup var columns: SurveyOptions

  @OptionGroup var dialect: TableDialect.Options

  @Argument(help: "The table, as a CSV, TSV or JSON file; - is standard input.")
  var file: String

  var source: String { file == "-" ? "standard input" : file }

  func survey(isForced: Bool) throws -> TableSurvey {
    let dialect = TableDialect(dialect)
    let lines = try RecordReader(path: file, framing: .textLines, encoding: dialect.encoding)
    let survey = try TableSurvey(LineSource(lines, name: source, dialect: dialect), columns)
    survey.warnings.forEach(Messages.warning)
    guard let doubt = survey.doubt else { return survey }
    guard isForced else { throw ToolError(.usage, "\(source): \(doubt)", hint: "--force takes the table as it is") }
    Messages.warning(doubt)
    return survey
  }

  /// The description of a database for the table. It tells the user of each field.
  func describe(_ survey: TableSurvey) throws -> JSON {
    let name = name ?? nameOfFile
    let (json, fields) = try survey.description(of: name)
    _ = try Definition(Description(json, name: source), after: nil)
    Messages.note("inferred the collection \(name) from \(counted(survey.rowCount, "row")):")
    for field in fields { Messages.note("  \(field.name): \(field.text)") }
    return json
  }

  private var nameOfFile: String {
    let stem = file.split(separator: "/").last?.split(separator: ".").first ?? ""
    let words = stem.split { !$0.isASCII || !$0.isLetter && !$0.isNumber && $0 != "_" }
    return words.isEmpty ? "table" : String(words.joined(separator: "-").prefix(64))
  }
}
