import ArgumentParser
import ToolKit

struct SchemaInferCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "infer", abstract: "Derive a schema from a table, such as a CSV file, and print it.")

  @OptionGroup var table: TableOptions

  func run() throws {
    let output = Output.standard()
    try output.line(DescriptionFile.text(table.describe(table.survey())))
    try output.flush()
  }
}
