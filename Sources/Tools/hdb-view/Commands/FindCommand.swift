import ArgumentParser
import CompactEncoding
import HyperDB
import ToolKit

struct FindCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "find", abstract: "Print the records that an index finds.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var filter: RegistryFilter
  @OptionGroup var bounds: BoundOptions
  @OptionGroup var order: OrderOptions
  @OptionGroup var options: OutputOptions

  @Argument(help: ArgumentHelp("An index or collection, and values of its first fields.", valueName: "index"))
  var terms: [String] = []

  func validate() throws {
    if terms.isEmpty, filter.search == nil, filter.texts == nil, bounds.isEmpty {
      throw ValidationError(
        "an index, --type, --owner, --drive-key or --search is needed; `hdb-view scan` prints all records")
    }
  }

  func run() throws {
    let opened = try OpenView(location, view, peers.fetching, version)
    let reading = try opened.reading(at: version.at)
    let specification = reading.specification
    let (entry, terms) = try filter.target(terms, in: specification)
    let range = try bounds.bounds(entry, terms)
    let writer = RecordWriter(entry, specification, options)
    var records = try opened.read {
      try reading.checkIsComplete(entry)
      return try reading.database.find(
        entry.name, range, reverse: order.reverse, limit: filter.isExact ? order.limit : nil)
    }
    var left = order.limit ?? .max
    try opened.forEach({ left > 0 ? try records.next(passing: filter) : nil }) {
      if left > 0 { try writer.write($0) }
      left -= 1
    }
    try writer.end()
    opened.end()
    if writer.count == 0 { throw NegativeAnswer() }
  }
}

extension RecordIterator {
  mutating func next(passing filter: RegistryFilter) throws -> Value? {
    while let record = try next() { if filter.wants(record) { return record } }
    return nil
  }
}
