import ArgumentParser
import JSON
import Registry
import RegistryHTTP
import StoreToolKit
import ToolKit

struct SchemaOpenAPICommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "openapi", abstract: "Print the OpenAPI description of the database's HTTP interface.")

  @OptionGroup var location: StoreLocation

  @Option(help: ArgumentHelp("Use this schema file instead of the store; - is standard input.", valueName: "file"))
  var from: String?

  func run() throws {
    let definition = try from.map { try Definition.first(DescriptionFile.read($0)) } ?? location.signedDefinition()
    let output = Output.standard()
    try output.line(APIDescription(definition).json().text(indentation: 2))
    try output.flush()
  }
}
