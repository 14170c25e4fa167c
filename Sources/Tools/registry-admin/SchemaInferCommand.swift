import ArgumentParser
import ToolKit

struct SchemaInferCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "infer", abstract: "Derive a schema from a table, such as a CSV file, and print it.")

  @OptionGroup var table: TableOptions

  @Flag(name: .customLong("force"), help: "Take the table even if its header looks like data.")
  var isForced = false

  func run() throws {
    let output = Output.standard()
    try output.line(DescriptionFile.text(table.describe(table.survey(isForced: isForced))))
    try output.flush()
  }
}
