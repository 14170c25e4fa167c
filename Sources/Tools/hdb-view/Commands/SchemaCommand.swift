import ArgumentParser
import Glibc
import HyperDB
import Hyperdispatch
import Hyperschema
import JSON
import Registry
import ToolKit

struct SchemaCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schema", abstract: "Check the schema, and print its collections, indexes and operations.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var view: ViewOptions
  @OptionGroup var peers: PeerOptions
  @OptionGroup var version: VersionOptions
  @OptionGroup var options: OutputOptions

  @Argument(help: "Print one of the schema's JSON files unchanged: schema, db or dispatch.")
  var file: FileArgument?

  func run() throws {
    let specification = try specification()
    let output = Output.standard()
    if let file {
      guard let text = specification.texts[file.file] else {
        throw ToolError(.negative, "the schema has no file \(file.file.rawValue)")
      }
      try output.write(text.hasSuffix("\n") ? text : text + "\n")
    } else if options.json {
      var object = JSONObject()
      for file in DefinitionFile.allCases {
        if let text = specification.texts[file] { object[file.name] = try? JSON(parsingExactly: Array(text.utf8)) }
      }
      if let own = specification.definition { object["description"] = own.description }
      try output.line(.object(object))
    } else {
      try summary(specification, output)
    }
    try output.flush()
  }

  private func specification() throws -> Specification {
    if let folder = view.spec { return try Specification(directory: folder, view.hyperschema) }
    let opened: OpenView
    do { opened = try OpenView(location, view, peers.fetching, version) } catch let error
      as ToolError
      where !location.isNamed && view.view == nil && view.registry == nil && peers.nodes.peers.isEmpty
      && (error.status == .negative || !hasStore)
    {
      // The registry's definition needs no store.
      return .registry
    }
    defer { opened.end() }
    return try opened.reading(at: version.at).specification
  }

  private var hasStore: Bool { (try? location.resolve().path).map { access($0 + "/store.db", F_OK) == 0 } == true }

  private func summary(_ specification: Specification, _ output: Output) throws {
    if let own = specification.definition { try output.line("database \(own.name), version \(own.version)") }
    let definition = specification.database.definition
    try output.line(
      "schema version \(specification.types.schema.version), database version \(definition.version)"
        + (specification.dispatch.map { ", dispatch version \($0.version)" } ?? ""))
    for entry in specification.entries {
      let key = entry.key.map { "\($0.path ?? "value") \($0.type)" }.joined(separator: ", ")
      if entry.definition.collection != nil {
        try output.line("collection \(entry.definition.id) \(entry.name) by \(key.isEmpty ? "nothing" : key)")
      } else {
        let kind = entry.definition.index?.unique == true ? "unique index" : "index"
        try output.line("\(kind) \(entry.definition.id) \(entry.name) by \(key)")
      }
    }
    for operation in specification.dispatch?.operations ?? [] {
      try output.line("operation \(operation.id) \(operation.name) of \(operation.requestType)")
    }
  }
}

struct FileArgument: ExpressibleByArgument {
  let file: DefinitionFile

  init?(argument: String) {
    let name = argument.hasSuffix(".json") ? String(argument.dropLast(5)) : argument
    guard let file = DefinitionFile.allCases.first(where: { $0.name == name }) else { return nil }
    self.file = file
  }

  static var allValueStrings: [String] { DefinitionFile.allCases.map(\.name) }
}

extension DefinitionFile {
  /// What `schema` and its output call the file.
  fileprivate var name: String { String(rawValue.dropLast(".json".count)) }
}
