import ArgumentParser
import Corestore
import Glibc
import JSON
import JavaScriptFiles
import Registry
import StoreToolKit
import ToolKit

struct SchemaExportCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "export", abstract: "Generate the files for a JavaScript node of this database.")

  @OptionGroup var location: StoreLocation

  @Argument(help: "The folder in which to write the JavaScript node.")
  var dir: String

  @Option(help: ArgumentHelp("Use this schema file instead of the store; - is standard input.", valueName: "file"))
  var from: String?

  @Flag(name: .customLong("dry-run"), help: "Check everything and change nothing.")
  var isDryRun = false

  @Flag(help: "Print stable JSON, one object per line.")
  var json = false

  /// The releases that were run beside our nodes. Hyperschema must stay below 1.23, which changed lists of bool.
  private static let modules: JSON = [
    "@hyperswarm/secret-stream": "^6.9.1", "autobase": "7.28.1", "b4a": "^1.8.1", "compact-encoding": "^3.2.0",
    "corestore": "^7.11.1", "hypercore-crypto": "^3.6.0", "hypercore-id-encoding": "^1.3.0", "hyperdb": "~6.8.0",
    "hyperdispatch": "^1.4.1", "hyperschema": "~1.22.0",
  ]

  func run() throws {
    guard !dir.isEmpty else { throw ToolError(.usage, "the name of the folder is empty") }
    let definition = try definition()
    let manifest: JSON = ["private": true, "engines": ["node": ">=20"], "dependencies": Self.modules]
    var files: [JavaScriptFiles.File] = DefinitionFile.allCases.map {
      ("spec/\($0.folder)/\($0.rawValue)", Array((definition.specification.text(of: $0) ?? "").utf8))
    }
    files += [("definition.json", definition.text)] + JavaScriptFiles.handler
    if definition.isRegistry { files.append(JavaScriptFiles.workshop) }
    for file in files { try write(file, isUsers: false) }
    for file in JavaScriptFiles.programs { try write(file, isUsers: true) }
    try write(("package.json", Array("\(manifest.text(indentation: 2))\n".utf8)), isUsers: true)
    try Output.standard().flush()
  }

  private func definition() throws -> Definition {
    if let from {
      return try .first(DescriptionFile.read(from))
    }
    // A JavaScript node gets an extension from the log, at its place in the order.
    let definition = try location.signedDefinition()
    return definition.isRegistry ? .registry : definition
  }

  /// - Parameter isUsers: whether users are meant to change the file, so that one that is there must stay.
  private func write(_ file: JavaScriptFiles.File, isUsers: Bool) throws {
    let path = "\(dir)/\(file.path)"
    let old = access(path, F_OK) == 0 ? try SpecificationFolder.bytes(path, isReplaceable: true) : nil
    let state = old == nil ? "new" : old == file.bytes ? "same" : isUsers ? "kept" : "replaced"
    if !isDryRun, old == nil || state == "replaced" {
      try SQLiteStorage.makeDirectory(String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)]), mode: 0o755)
      let target = try AtomicFile(path)
      try target.output.write(file.bytes)
      try target.commit()
    }
    let output = Output.standard()
    try json ? output.line(["file": .string(path), "state": .string(state)]) : output.line("\(path): \(state)")
  }
}
