import ArgumentParser
import SchemaToolKit
import ToolKit

/// The options that say what the values of another program's base are.
struct SpecOptions: ParsableArguments {
  @Option(
    name: .customLong("spec"),
    help: ArgumentHelp("Decode values with the schema.json and dispatch.json in this folder.", valueName: "dir"),
    completion: .directory)
  var folder: String?

  @Option(
    name: .customLong("type"),
    help: ArgumentHelp(
      "With --spec: decode all values as this type. Without this option, a value "
        + "normally begins with an operation id, which selects its type.",
      valueName: "name"))
  var type: String?

  @OptionGroup var hyperschema: HyperschemaOption

  var isGiven: Bool { folder != nil }

  func validate() throws {
    if type != nil, !isGiven { throw ValidationError("--type needs --spec") }
    try hyperschema.validate(folder: folder, option: "--spec")
  }

  func read() throws -> DescribedValues? { try folder.map { try DescribedValues(folder: $0, hyperschema, type: type) } }
}
