import ArgumentParser
import CompactEncoding
import HyperDB
import Hyperbee
import ToolKit
import ViewToolKit

struct GetCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "get", abstract: "Print one record, given its primary key.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var proof: ProofOptions
  @OptionGroup var options: OutputOptions

  @Option(
    name: .customLong("collection"),
    help: ArgumentHelp("The record's collection, if the database has several.", valueName: "name"))
  var collection: String?

  @Option(
    name: .customLong("key"),
    help: ArgumentHelp("The value of one field of the primary key; repeatable.", valueName: "field=value"))
  var key: [String] = []

  @Argument(
    help: ArgumentHelp(
      "The record's primary key. Give a single value, or a JSON object with the key "
        + "fields, or the collection's name and then one value per key field.",
      valueName: "name"))
  var words: [String] = []

  /// The values of the key.
  private var names: [String] { Array(words.dropFirst(words.count > 1 && collection == nil ? 1 : 0)) }

  func validate() throws {
    if words.isEmpty == key.isEmpty {
      throw ValidationError("give the record's primary key in exactly one way: as an argument, or with --key")
    }
  }

  func run() throws {
    let opened = try OpenView(location, view, peers.fetching, version, proof: proof.source)
    let made = try proof.target.map { (path: $0, file: try opened.beginProof()) }
    let reading: Reading
    do { reading = try opened.reading(at: version.at) } catch let unknown as UnknownSchema {
      return try getRaw(opened, unknown)
    }
    let specification = reading.specification
    let entry = try specification.collection(named: names.count < words.count ? words[0] : collection)
    let queries = try queries(entry)
    let found = try opened.read { () -> Value? in
      for query in queries { if let record = try reading.database.get(entry.name, query) { return record } }
      return nil
    }
    opened.end()
    if let made { try made.file.write(to: made.path) }
    guard let found else {
      throw ToolError(
        .negative,
        "there is no record with the key "
          + "\((names + key).joined(separator: " ")) in the collection \(entry.definition.name)")
    }
    try RecordWriter(entry, specification, options).writeAlone(found)
  }

  /// Takes the name for a key of the tree, as text or in hex. Without a schema, a miss does not show that there is no record.
  private func getRaw(_ opened: OpenView, _ unknown: UnknownSchema) throws {
    guard words.count == 1, collection == nil else { throw unknown }
    let (state, length) = try opened.rawState(at: version.at)
    let bee = Hyperbee(state.log).at(length)
    let found = try opened.read {
      try bee.get(Array(words[0].utf8)) ?? Hex.decode(words[0]).flatMap { try bee.get($0) }
    }
    guard let found else { throw unknown }
    unknown.warn()
    let writer = RawWriter(opened, options)
    try writer.write(found)
    try writer.flush()
    opened.end()
  }

  private func queries(_ entry: SpecificationEntry) throws -> [Value] {
    try names.count == 1 ? entry.primaryKeys(names[0]) : [entry.primaryKey(terms: names + key)]
  }
}
