import ArgumentParser
import JSON
import Tables
import ToolKit

struct CountCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "count", abstract: "Count the records of a collection, or those that match conditions.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var filter: RegistryFilter
  @OptionGroup var bounds: BoundOptions
  @OptionGroup var query: QueryOptions
  @OptionGroup var options: OutputOptions

  @Argument(
    help: ArgumentHelp(
      "The collection or index to search, optionally followed by values for its key fields.", valueName: "index"))
  var terms: [String] = []

  func run() throws {
    let opened = try OpenView(location, view, peers.fetching, version)
    let reading = try opened.reading(at: version.at)
    let (entry, terms) = try filter.target(terms, in: reading.specification)
    let selection = try Selection(entry, terms, bounds, query.conditions, reading, opened) { try $0.add(filter) }
    guard !query.explains else { return try selection.explain() }
    let count = try selection.count()
    let output = Output.standard()
    if options.json { try output.line(["count": .integer(Int64(count))]) } else { try output.line("\(count)") }
    try output.flush()
    opened.end()
  }
}
