import ArgumentParser
import Tables
import ToolKit

struct FindCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "find", abstract: "Print the records that match conditions.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var filter: RegistryFilter
  @OptionGroup var bounds: BoundOptions
  @OptionGroup var order: OrderOptions
  @OptionGroup var query: QueryOptions
  @OptionGroup var list: ListOptions
  @OptionGroup var options: OutputOptions

  @Argument(
    help: ArgumentHelp(
      "The collection or index to search, optionally followed by values for its key fields.", valueName: "index"))
  var terms: [String] = []

  func validate() throws {
    if terms.isEmpty, filter.conditions.isEmpty, query.conditions.isEmpty, list.sort.isEmpty, filter.texts == nil,
      bounds.isEmpty
    {
      throw ValidationError(
        "find needs an index name, --where, --type, --owner, --drive-key or "
          + "--search; to print all records, use \(here: "hdb-view scan")"
      )
    }
  }

  func run() throws {
    let opened = try OpenView(location, view, peers.fetching, version)
    let reading = try opened.reading(at: version.at)
    let (entry, terms) = try filter.target(terms, in: reading.specification)
    let selection = try Selection(entry, terms, bounds, query.conditions, reading, opened) {
      try $0.add(filter)
      try $0.add(order, list)
    }
    guard !query.explains else { return try selection.explain() }
    let count = try selection.write(list, options)
    opened.end()
    if count == 0 { throw NegativeAnswer() }
  }
}
