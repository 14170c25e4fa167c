import ArgumentParser
import ToolKit

struct SchemaInferCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "infer", abstract: "Print the description of a database for a table.")

  @OptionGroup var table: TableOptions

  func run() throws {
    let output = Output.standard()
    try output.line(DescriptionFile.text(table.describe(table.survey())))
    try output.flush()
  }
}
