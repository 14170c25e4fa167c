import ArgumentParser
import CompactEncoding
import HyperDB
import Hypercore
import JSON
import Registry
import ToolKit

struct InfoCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "info", abstract: "Show the view's key, lengths, tree hash and number of records.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var options: OutputOptions

  func run() throws {
    let opened = try OpenView(location, view, peers.fetching, version)
    var reading: Reading?
    do { reading = try opened.reading(at: version.at, readsRecords: false) } catch let unknown as UnknownSchema {
      unknown.warn("the records cannot be counted")
    }
    let specification = reading?.specification
    let (state, length) = try reading.map { (state: $0.state, length: $0.length) } ?? opened.rawState(at: version.at)
    let (hash, entries) = try opened.read {
      (try state.treeHash(at: length), try reading.flatMap { try entryCount(state, $0.database, $0.specification) })
    }
    let output = Output.standard()
    if options.json {
      var object = JSONObject()
      object["view"] = state.name.map { .string($0) } ?? .null
      object["viewKey"] = .string(options.text(state.key))
      object["length"] = .integer(Int64(length))
      object["signedLength"] = .integer(Int64(min(length, state.signedLength)))
      object["treeHash"] = .string(hash.description)
      object["entries"] = entries.map { .integer(Int64($0)) } ?? .null
      object["version"] = specification.map { .integer(Int64($0.database.definition.version)) } ?? .null
      if let own = specification?.definition {
        object["schemaName"] = .string(own.name)
        object["schemaVersion"] = .integer(Int64(own.version))
      }
      try output.line(.object(object))
    } else {
      var table = Table()
      if let name = state.name { table.add("view", name) }
      table.add("view key", options.text(state.key))
      table.add("length", "\(length)")
      table.add("signed length", "\(min(length, state.signedLength))")
      table.add("tree hash", hash.description)
      let own = specification?.definition
      let reason = specification == nil ? "there is no schema" : "blocks of the view are missing"
      table.add(own == nil ? "entries" : "records", entries.map { "\($0)" } ?? "not known: \(reason)")
      if let own {
        table.add("schema", "\(own.name), version \(own.version)")
      } else if let specification {
        table.add("definition", "version \(specification.database.definition.version)")
      }
      try table.write(to: output)
    }
    try output.flush()
    opened.end()
  }

  /// The number of records; nil while blocks of the view are missing, as in a node that has just joined.
  private func entryCount(_ state: ViewState, _ database: HyperDB, _ specification: Specification) throws -> Int? {
    do {
      return try specification.collections.reduce(0) { try $0 + state.count($1.name, of: database) }
    } catch is LogError {
      return nil
    }
  }
}
