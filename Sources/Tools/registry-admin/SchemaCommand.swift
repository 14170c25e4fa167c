import ArgumentParser
import ByteCoding
import Corestore
import JSON
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

struct SchemaCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schema", abstract: "Show and change the schema of a database; build and check its files.",
    subcommands: [
      SchemaInferCommand.self, Show.self, Change.self, SchemaAddCommand.self, SchemaDropCommand.self,
      SchemaExportCommand.self, SchemaOpenAPICommand.self, Build.self, Check.self, Print.self,
    ])
}

extension SchemaCommand {
  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "show", abstract: "Print the schema of the database, ready to edit.")

    @OptionGroup var location: StoreLocation

    func run() throws {
      let store = try location.openNode(isReadOnly: true)
      let (newest, signed) = try store.read {
        let node = try RegistryNode(store)
        return (try node.newestDefinition(), try node.definition())
      }
      let output = Output.standard()
      try output.line(DescriptionFile.text(DescriptionFile.editable(newest)))
      try output.flush()
      if signed.version < newest.version {
        Messages.warning(
          "version \(newest.version) of the schema is not signed yet, so a competing change may still win over it")
      }
    }
  }

  struct Change: AuditedCommand {
    static let configuration = CommandConfiguration(
      commandName: "set", abstract: "Change the schema of the store's database, on all its nodes.")

    @OptionGroup var options: SchemaJob.Options

    @Argument(help: "The complete schema file, with your changes; - is standard input.")
    var file: String

    var location: StoreLocation { options.location }
    var isDryRun: Bool { options.isDryRun }

    func perform() throws {
      let (job, description) = (try SchemaJob(options), try DescriptionFile.read(file))
      try job.perform { _ in description }
    }
  }

  struct Build: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "build", abstract: "Generate schema.json, db.json and dispatch.json from a schema file.")

    @Argument(help: "The folder with schema.json, db.json and dispatch.json.")
    var dir: String

    @Option(help: ArgumentHelp("The schema file; - is standard input.", valueName: "file"))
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
      commandName: "check", abstract: "Check generated schema files, and whether they are compatible with older ones.")

    @Argument(help: "The folder with schema.json, db.json and dispatch.json.")
    var dir: String

    @Option(help: ArgumentHelp("Compare with the older files in this folder.", valueName: "old"))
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
