import ArgumentParser
import CompactEncoding
import HyperDB
import Hyperbee
import IndexEncoder
import Tables
import ToolKit

struct ScanCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "scan", abstract: "Print all records of a collection, or all key-value pairs of its B-tree.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var bounds: BoundOptions
  @OptionGroup var order: OrderOptions
  @OptionGroup var query: QueryOptions
  @OptionGroup var list: ListOptions
  @OptionGroup var options: OutputOptions

  @Flag(
    name: .customLong("raw"), help: "Print the raw keys and values of the B-tree in hex, including those of indexes.")
  var raw = false

  @Argument(help: "The collection or index to print; needed if the database has several collections.")
  var collection: String?

  func validate() throws {
    if raw, collection != nil {
      throw ValidationError("--raw prints all collections, so it cannot be combined with the name of a collection")
    }
    if raw, needsFields {
      throw ValidationError(
        "--raw does not decode fields, so it cannot be combined with conditions on fields, --explain, --sort or --csv")
    }
  }

  private var needsFields: Bool { !query.conditions.isEmpty || query.explains || !list.sort.isEmpty || list.csv }

  func run() throws {
    if raw { return try scanRaw(in: keyRange(), OpenView(location, view, peers.fetching, version)) }
    let opened = try OpenView(location, view, peers.fetching, version)
    let reading: Reading
    do { reading = try opened.reading(at: version.at) } catch let unknown as UnknownSchema {
      guard collection == nil, !needsFields, bounds.isEmpty else { throw unknown }
      unknown.warn()
      return try scanRaw(in: KeyRange(), opened)
    }
    let specification = reading.specification
    let entry = try collection.map { try specification.entry(named: $0) } ?? specification.onlyCollection()
    let selection = try Selection(entry, [], bounds, query.conditions, reading, opened) { try $0.add(order, list) }
    guard !query.explains else { return try selection.explain() }
    _ = try selection.write(list, options)
    opened.end()
  }

  private func keyRange() throws -> KeyRange {
    try KeyRange(gt: bytes(bounds.gt), gte: bytes(bounds.gte), lt: bytes(bounds.lt), lte: bytes(bounds.lte))
  }

  private func scanRaw(in range: KeyRange, _ opened: OpenView) throws {
    let state = try opened.current()
    let writer = RawWriter(opened, options)
    var entries = try opened.read {
      // In a tree of another database, keys may only look like those of the registry's indexes.
      let needsCheck = version.at?.isNumber == true && (view.view == nil || view.spec != nil)
      var specification: Specification?
      do { if needsCheck { specification = try opened.specification(of: state) } } catch is UnknownSchema {}
      let length = try state.length(version.at ?? opened.defaultLength, specification)
      return try Hyperbee(state.log).at(length).range(range, reverse: order.reverse, limit: order.limit)
    }
    try opened.forEach({ try entries.next() }) { try writer.write($0) }
    try writer.flush()
    opened.end()
  }

  private func bytes(_ texts: [String]) throws -> [UInt8]? {
    guard let text = texts.first else { return nil }
    guard texts.count == 1, let bytes = Hex.decode(text) else {
      throw ToolError(.usage, "with --raw, a range bound must be a single key in hex, not \(text)")
    }
    return bytes
  }
}
