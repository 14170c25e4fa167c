import ArgumentParser
import Registry
import Tables
import ToolKit

struct SchemaInferCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "infer", abstract: "Print the description of a database for a table.")

  @Option(help: ArgumentHelp("The name of the collection (default: that of the file).", valueName: "name"))
  var name: String?

  @Option(
    help: ArgumentHelp("A column of the key; repeatable (default: one that fits, or a new id).", valueName: "column"))
  var key: [String] = []

  @Argument(help: "CSV, TSV or JSON; - is standard input.")
  var file: String

  func run() throws {
    let source = file == "-" ? "standard input" : file
    let survey = try TableSurvey(LineSource(RecordReader(path: file, framing: .textLines), name: source), key: key)
    survey.warnings.forEach(Messages.warning)
    let name = name ?? Self.name(ofFile: file)
    let (json, fields) = try survey.description(of: name)
    _ = try Definition(Description(json, name: source), after: nil)
    Messages.note("the collection \(name), for \(counted(survey.rowCount, "row")):")
    for field in fields { Messages.note("  \(field.name): \(field.text)") }
    let output = Output.standard()
    try output.line(DescriptionFile.text(json))
    try output.flush()
  }

  private static func name(ofFile path: String) -> String {
    let stem = path.split(separator: "/").last?.split(separator: ".").first ?? ""
    let words = stem.split { !$0.isASCII || !$0.isLetter && !$0.isNumber && $0 != "_" }
    return words.isEmpty ? "table" : String(words.joined(separator: "-").prefix(64))
  }
}
