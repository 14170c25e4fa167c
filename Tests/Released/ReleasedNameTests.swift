import TestSupport
import Testing

/// A program written against a released version still builds and starts: every product brings the modules that it
/// brought, every module the declarations that it had, and every tool has its commands and options.
@Suite struct ReleasedNameTests {
  private static func list(_ arguments: [String]) throws -> [String] {
    let result = try Command(
      "\(checkout)/Tests/Released/list", arguments, environment: ["INHERITED": "1"], timeoutMilliseconds: 600_000
    ).run()
    guard result.status == 0 else { throw CommandError("list \(arguments[0]): \(result.messages)") }
    return result.lines
  }

  /// The lines of a list of names, by their module.
  private static func modules(_ lines: [String]) -> [String: [String]] {
    var modules: [String: [String]] = [:]
    var module = ""
    for line in lines {
      if line.hasPrefix("[") { module = String(line.dropFirst().dropLast()) }
      modules[module, default: []] += line.hasPrefix("[") ? [] : [line]
    }
    return modules
  }

  /// What `import` of each module gives: the module, and all that it passes on, as `Module` or `Module.Type`.
  private static func imports(of modules: some Sequence<String>) throws -> [String: Set<String>] {
    var passed: [Substring: [String]] = [:]
    for line in try Command("grep", ["-r", "--include=*.swift", "^@_exported ", "Sources"], folder: checkout).run()
      .lines
    {
      // One of the folders of the file is named after its module. `Service` has one more level above its modules.
      let name = String(line.split(separator: " ").last ?? "")
      let path = line.prefix { $0 != ":" }.split(separator: "/")
      for folder in path.dropFirst(path[1] == "Service" ? 3 : 2) {
        passed[folder, default: []].append(name)
      }
    }
    func closure(_ name: String) -> [String] { [name] + passed[name[...], default: []].flatMap(closure) }
    return Dictionary(modules.map { ($0, Set(closure($0))) }) { first, _ in first }
  }

  private func expectNone(_ missing: [String], in release: Release, at place: SourceLocation = #_sourceLocation) {
    let count = missing.count
    let first = missing.prefix(50).joined(separator: "\n")
    #expect(count == 0, "missing of \(release.name):\n\(first)", sourceLocation: place)
  }

  @Test func productsBringTheirModules() throws {
    let present = Set(try Self.list(["products", checkout]))
    for release in Release.all {
      expectNone(try release.lines("products.txt").filter { !present.contains($0) }, in: release)
    }
  }

  @Test func commandsAndOptionsAreThere() throws {
    let present = Set(try Self.list(["options", Command.toolFolder]))
    for release in Release.all {
      expectNone(try release.lines("options.txt").filter { !present.contains($0) }, in: release)
    }
  }

  @Test func modulesHaveTheirDeclarations() throws {
    let released = try Release.all.map { Self.modules(try $0.lines("names.txt")) }
    let imports = try Self.imports(of: released.flatMap(\.keys))
    let needed = Set(imports.values.joined().map { String($0.prefix { $0 != "." }) })
    // The modules are beside the test programs, while the tools may be the optimized ones.
    let build = String(try Command.tool("run-script").dropLast("/run-script".count))
    let today = Self.modules(try Self.list(["names", checkout, build] + needed.sorted()))
    let paths = Set(today.values.joined().map(Self.path))

    for (release, modules) in zip(Release.all, released) {
      var missing: [String] = []
      for (module, lines) in modules {
        let visible = Set(imports[module, default: []].flatMap { Self.declarations(of: $0, in: today) })
        let (aliases, own) = (Self.aliases(visible), Set(lines.map(Self.path)))
        for line in lines where !visible.contains(line) {
          let path = Self.path(line)
          let type = path.prefix { $0 != "." }
          // A member that the module added to the type of another one may be with that type now.
          let owner = modules.first { $0.key != module && $0.value.contains { Self.path($0) == type } }?.key
          if let owner, path != type, !own.contains(type), today[owner]?.contains(line) == true { continue }
          // A type may have another name now, if the old one is an alias: then it has the members of that type.
          if let alias = aliases[type], paths.contains(alias + path.dropFirst(type.count)) { continue }
          missing.append("\(module): \(line)")
        }
      }
      expectNone(missing.sorted(), in: release)
    }
  }

  private static func path(_ line: String) -> Substring { line.prefix { $0 != " " } }

  /// The declarations of a `Module`, or of a `Module.Type`.
  private static func declarations(of name: String, in modules: [String: [String]]) -> [String] {
    let parts = name.split(separator: ".")
    let lines = modules[String(parts[0]), default: []]
    return parts.count == 1 ? lines : lines.filter { path($0).prefix { $0 != "." } == parts[1] }
  }

  /// The types that the aliases at the top level stand for.
  private static func aliases(_ lines: Set<String>) -> [Substring: Substring] {
    var aliases: [Substring: Substring] = [:]
    for words in lines.map({ $0.split(separator: " ") }) where words.count == 6 && words[2] == "typealias" {
      aliases[words[0]] = words[5]
    }
    return aliases
  }
}
