import ArgumentParser
import HyperDB
import IndexEncoder
import JSON
import ToolKit

struct CountCommand: ParsableCommand {
  static let configuration = CommandConfiguration(commandName: "count", abstract: "Print the number of records.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var filter: RegistryFilter
  @OptionGroup var bounds: BoundOptions
  @OptionGroup var options: OutputOptions

  @Argument(help: ArgumentHelp("An index or collection, and values of its first fields.", valueName: "index"))
  var terms: [String] = []

  func run() throws {
    let opened = try OpenView(location, view, peers.fetching, version)
    let reading = try opened.reading(at: version.at)
    let specification = reading.specification
    let (entry, terms) = try filter.target(terms, in: specification)
    let range = try bounds.bounds(entry, terms)
    let count = try opened.read {
      try reading.checkIsComplete(entry)
      let database = reading.database
      if filter.isExact {
        return try range == Bounds()
          ? reading.state.count(entry.name, of: database) : database.count(entry.name, range)
      }
      var records = try database.find(entry.name, range)
      var count = 0
      while try records.next(passing: filter) != nil { count += 1 }
      return count
    }
    let output = Output.standard()
    if options.json { try output.line(["count": .integer(Int64(count))]) } else { try output.line("\(count)") }
    try output.flush()
    opened.end()
  }
}
