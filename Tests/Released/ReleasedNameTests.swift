import JSON
import TestSupport
import Testing

/// A program written against a released version keeps working: every public declaration of the library products, and
/// every command and option of the tools, is still there.
///
/// `changed.txt` beside the list names declarations that were replaced because their results were wrong.
@Suite struct ReleasedNameTests {
  /// The modules that the library products offer.
  private static let modules = [
    "JSON", "ByteCoding", "DynamicCoding", "IndexEncoder", "HypercoreCrypto", "Hypercore", "Corestore",
    "HypercoreArchive", "Hyperbee", "Hyperschema", "Hyperdispatch", "HyperDB", "AutobaseOrder", "Autobase",
    "AutobaseClassic", "GraphDrawing", "Protomux", "ProtomuxRPC", "Registry", "Replication", "Transport",
  ]

  /// Public declarations as `Type.member(label:) | declaration`, with the members that a type has from its protocols.
  private func declarations() throws -> (names: Set<String>, all: Set<String>) {
    let folder = TemporaryDirectory()
    // The modules are built beside the tests, wherever the tools come from.
    let root = #filePath.split(separator: "/").dropLast(3).reduce("") { $0 + "/" + $1 }
    let build = root + "/.build/debug"
    let maps = try Command(
      "/bin/sh",
      ["-c", "ls \(build)/C*.build/module.modulemap \(root)/.build/checkouts/*/Sources/*/include/module.modulemap"]
    ).run().lines.filter { !$0.contains("Benchmark") }
    var options = maps.flatMap { ["-Xcc", "-fmodule-map-file=\($0)"] }
    for module in ["CSodium", "CSQLite", "CZstd", "CStatx", "CMalloc", "CLeafHash"] {
      options += ["-I", "\(root)/Sources/C/\(module)"]
    }
    let target = try JSON(parsing: Command("swift", ["-print-target-info"]).run().text)
    let triple = try target.at("target").text("triple")
    var names: Set<String> = []
    var all: Set<String> = []
    for module in Self.modules {
      let result = try Command(
        "swift",
        [
          "symbolgraph-extract", "-module-name", module, "-target", triple, "-I", build + "/Modules",
          "-minimum-access-level", "public", "-skip-inherited-docs", "-output-dir", folder.path,
        ] + options
      ).run()
      try #require(result.status == 0, "\(module): \(result.messages)")
    }
    for path in try Command("find", [folder.path, "-name", "*.json"]).run().lines {
      for symbol in try JSON(parsing: readFile(path)).list("symbols") {
        let name = try symbol.list("pathComponents").compactMap(\.string).joined(separator: ".")
        let fragments = symbol["declarationFragments"]?.array ?? []
        let words = fragments.compactMap { $0["spelling"]?.string }.joined().split(whereSeparator: \.isWhitespace)
        names.insert(name)
        all.insert("\(name) | \(words.joined(separator: " "))")
      }
    }
    return (names, all)
  }

  @Test(arguments: Release.all) func declarationsAreThere(_ release: Release) throws {
    let (names, all) = try declarations()
    let changed = try Set(release.lines("changed.txt"))
    var aliases: [String: String] = [:]
    for line in all {
      let words = line.split(separator: " ").map(String.init)
      if words.count == 6, words[2] == "typealias", words[4] == "=" { aliases[words[3]] = words[5] }
    }
    let missing = try release.lines("names.txt").filter { line in
      guard !all.contains(line), !changed.contains(line) else { return false }
      let path = line.prefix { $0 != " " }
      // The members of a type that has another name now are those of that type.
      guard let alias = aliases[String(path.prefix { $0 != "." })] else { return true }
      return !names.contains(alias + path.drop { $0 != "." })
    }
    #expect(missing.isEmpty, "\(missing.count): \(missing.prefix(50).joined(separator: "\n"))")
  }

  private func options(_ command: JSON, _ parents: [String] = []) throws -> Set<String> {
    let path = parents + [try command.text("commandName")]
    let arguments = command["arguments"]?.array ?? []
    var options: Set<String> = arguments.isEmpty ? [path.joined(separator: " ")] : []
    for name in arguments.flatMap({ $0["names"]?.array ?? [] }) {
      let dashes = try name.text("kind") == "long" ? "--" : "-"
      options.insert((path + [dashes + (try name.text("name"))]).joined(separator: " "))
    }
    for child in command["subcommands"]?.array ?? [] { try options.formUnion(self.options(child, path)) }
    return options
  }

  @Test(arguments: Release.all) func commandsAndOptionsAreThere(_ release: Release) throws {
    var present: Set<String> = []
    for tool in ["hc-log", "ab-linearize", "hdb-view", "rpc-serve", "rpc-call", "registry-admin"] {
      let help = try Command(Command.tool(tool), ["--experimental-dump-help"]).run()
      try present.formUnion(options(JSON(parsing: help.text).at("command")))
    }
    let missing = try release.lines("options.txt").filter { !present.contains($0) }
    #expect(missing.isEmpty, "\(missing.joined(separator: "\n"))")
  }
}
