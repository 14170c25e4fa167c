import ArgumentParser
import JSON
import ToolKit

struct ConfigCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "config", abstract: "Show the settings of all tools, and where each one comes from.")

  @Flag(name: .customLong("json"), help: "Print stable JSON, one object per line.")
  var json = false

  func run() throws {
    let settings = try Settings()
    let output = Output.standard()
    var table = Table(("SETTING", .left), ("VALUE", .left), ("FROM", .left))
    for name in Settings.Name.allCases {
      let given = settings.value(name)
      let value = given ?? name.standard
      let place = given == nil ? nil : settings.place(of: name)
      if json {
        try output.line([
          "setting": .string(name.rawValue), "value": value.map { .string($0) } ?? .null,
          "from": place.map { .string($0) } ?? .null,
        ])
      } else {
        table.add(name.rawValue, value ?? "not set", place ?? "default")
      }
    }
    try table.write(to: output)
    try output.flush()
  }
}
