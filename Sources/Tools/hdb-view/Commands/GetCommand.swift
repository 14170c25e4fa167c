import ArgumentParser
import CompactEncoding
import HyperDB
import ToolKit
import ViewToolKit

struct GetCommand: ParsableCommand {
  static let configuration = CommandConfiguration(commandName: "get", abstract: "Print the record with a key.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var proof: ProofOptions
  @OptionGroup var options: OutputOptions

  @Option(
    name: .customLong("collection"),
    help: ArgumentHelp("The collection, when there are several.", valueName: "name"))
  var collection: String?

  @Option(
    name: .customLong("key"),
    help: ArgumentHelp("A field of the primary key; repeatable.", valueName: "field=value"))
  var key: [String] = []

  @Argument(help: "The value of the primary key, or a JSON object with its fields.")
  var name: String?

  func validate() throws {
    if (name == nil) == key.isEmpty { throw ValidationError("the record's name or --key is needed") }
  }

  func run() throws {
    let opened = try OpenView(location, view, peers.fetching, version, proof: proof.source)
    let made = try proof.target.map { (path: $0, file: try opened.beginProof()) }
    let reading = try opened.reading(at: version.at)
    let specification = reading.specification
    let entry = try specification.collection(named: collection)
    let queries = try queries(entry)
    let found = try opened.read { () -> Value? in
      for query in queries { if let record = try reading.database.get(entry.name, query) { return record } }
      return nil
    }
    opened.end()
    if let made { try made.file.write(to: made.path) }
    guard let found else {
      throw ToolError(.negative, "there is no \(entry.definition.name) \(name ?? key.joined(separator: " "))")
    }
    try RecordWriter(entry, specification, options).writeAlone(found)
  }

  private func queries(_ entry: SpecificationEntry) throws -> [Value] {
    guard let name else { return [try entry.primaryKey(terms: key)] }
    return try entry.primaryKeys(name)
  }
}
