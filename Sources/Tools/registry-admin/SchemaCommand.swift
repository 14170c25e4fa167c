import ArgumentParser
import ByteCoding
import Corestore
import Hypercore
import JSON
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

struct SchemaCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schema", abstract: "Show and change the schema of a database; build and check its files.",
    subcommands: [
      SchemaInferCommand.self, Show.self, Change.self, SchemaExportCommand.self, Build.self, Check.self, Print.self,
    ])
}

extension SchemaCommand {
  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "show", abstract: "Print the description of the store's database, ready to edit.")

    @OptionGroup var location: StoreLocation

    func run() throws {
      let store = try location.openNode(isReadOnly: true)
      let (newest, signed) = try store.read {
        let node = try RegistryNode(store)
        return (try node.newestDefinition(), try node.definition())
      }
      let output = Output.standard()
      let empty: JSON = ["namespace": "registry", "types": [], "collections": [], "indexes": [], "operations": []]
      try output.line(DescriptionFile.text(newest.isBuiltIn ? empty : newest.description))
      try output.flush()
      if signed.version < newest.version {
        Messages.warning("version \(newest.version) is not signed yet, so another change may still come first")
      }
    }
  }

  struct Change: AuditedCommand {
    static let configuration = CommandConfiguration(
      commandName: "set", abstract: "Change the schema of the store's database, on all its nodes.")

    @OptionGroup var location: StoreLocation

    @Flag(name: .customLong("dry-run"), help: "Check everything and change nothing.")
    var isDryRun = false

    @Flag(help: "Print stable JSON, one object per line.")
    var json = false

    @Flag(name: .customLong("force"), help: "Go on although members lack a program that the description names.")
    var isForced = false

    @Flag(name: .customLong("progress"), help: "Show the filling of indexes even if standard error is not a terminal.")
    var showsProgress = false

    @Option(help: ArgumentHelp("How long to wait for each signature (default: 60s).", valueName: "time"))
    var timeout: DurationArgument?

    @Argument(help: "The whole description, with what is new; - is standard input.")
    var file: String

    func perform() throws {
      let time = try Settings.timeoutMilliseconds(timeout, default: 60_000)
      let change = SchemaJob(command: self, directory: try location.resolve().path, milliseconds: time)
      do { try change.perform(DescriptionFile.read(file)) } catch LogError.blockNotAvailable {
        throw ToolError(
          .temporary, "the node does not have all blocks of the database yet",
          hint: "let it fetch them and run this command again, or run it at another writer")
      }
    }
  }

  struct Build: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "build", abstract: "Make or update the three files from a description.")

    @Argument(help: "The folder of the files.")
    var dir: String

    @Option(help: ArgumentHelp("The description; - is standard input.", valueName: "file"))
    var from: String

    @Flag(name: .customLong("dry-run"), help: "Check everything and change nothing.")
    var isDryRun = false

    @Flag(help: "Print stable JSON, one object per line.")
    var json = false

    func run() throws {
      let folder = SpecificationFolder(path: dir)
      let description = try Description(
        SpecificationFolder.parse(SpecificationFolder.bytes(from), from), name: from)
      let previous = try folder.read()
      let next = try description.build(after: previous)
      if let previous {
        let evolution = Evolution(from: previous, to: next)
        try evolution.require()
        for text in evolution.warnings { Messages.warning(text) }
      }
      let written = try isDryRun ? [] : folder.write(next)
      let output = Output.standard()
      for file in DefinitionFile.allCases {
        guard let version = next.version(of: file) else { continue }
        let isNew = next.text(of: file).map { ExactText($0) } != previous?.text(of: file).map { ExactText($0) }
        if json {
          try output.line([
            "file": .string(folder.path(of: file)), "version": .integer(Int64(version)), "changed": .bool(isNew),
            "written": .bool(written.contains(file)),
          ])
        } else {
          try output.line("\(folder.path(of: file)): version \(version)\(isNew ? ", new" : "")")
        }
      }
      try output.flush()
    }
  }

  struct Check: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "check", abstract: "Check the three files, and whether they may replace older ones.")

    @Argument(help: "The folder of the files.")
    var dir: String

    @Option(help: ArgumentHelp("The folder of the older files.", valueName: "old"))
    var against: String?

    func run() throws {
      let specification = try SpecificationFolder(path: dir).required()
      do { try specification.link() } catch { throw ToolError(.incompatible, "\(dir): \(error)") }
      guard let against else { return }
      let evolution = Evolution(from: try SpecificationFolder(path: against).required(), to: specification)
      try evolution.require()
      for text in evolution.warnings { Messages.warning(text) }
    }
  }

  struct Print: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "print", abstract: "Print schema.json, db.json or dispatch.json of the registry itself.")

    @Argument(help: "The file to print.")
    var file: DefinitionFile

    func run() throws {
      let output = Output.standard()
      try output.write(Definition.registry.specification.text(of: file) ?? "")
      try output.flush()
    }
  }
}
