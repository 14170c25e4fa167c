import ArgumentParser
import ByteCoding
import Corestore
import Glibc
import JSON
import Registry
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

struct FetchProgramsCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "fetch-programs",
    abstract: "Download missing programs from other members, verify them against the schema, and install them.")

  @OptionGroup var location: StoreLocation

  @Argument(
    help: ArgumentHelp(
      "The programs to fetch, for example before you set a new schema (default: the programs of the current schema).",
      valueName: "name@version=sha256"))
  var pins: [String] = []

  @Flag(name: .customLong("dry-run"), help: "Say what would be installed, and install nothing.")
  var isDryRun = false

  @Flag(help: "Print stable JSON, one object per line.")
  var json = false

  private typealias Wanted = (name: String, pin: Fixed32?)

  func perform() throws {
    let named = try pins.map { text -> Wanted in
      guard case let parts = text.split(separator: "=").map(String.init), parts.count == 2,
        let hash = Hex.decode(parts[1]).flatMap({ Fixed32($0) }), ProgramRequest(name: parts[0], hash: hash) != nil
      else { throw ToolError(.usage, "expected a program as NAME@VERSION=SHA256, not \(text)") }
      return (parts[0], hash)
    }
    let (directory, store) = (try location.resolve().path, try location.openNode())
    let programs = StorePrograms(ofStore: directory)
    var (tried, failures) = (Set<String>(), [ToolError]())
    var (found, isStopped) = ([String](), false)
    func isOpen(_ wanted: Wanted) -> Bool {
      !tried.contains(wanted.name) && !programs.has(wanted.name, pin: wanted.pin)
    }
    // With each program, the node may get further in the logs, and find that it needs another.
    while let (name, pin) = try (named.isEmpty ? needed(in: store, &isStopped) : named).first(where: isOpen) {
      tried.insert(name)
      do {
        try fetch(name, pin, store, directory)
        if let pin { found.append(SafeText.word("\(name)=\(Hex.encode(pin.bytes))")) }
      } catch let error as ToolError { failures.append(error) }
    }
    if isDryRun, isStopped, !found.isEmpty {
      Messages.warning(
        "this list may be incomplete: later versions of the schema may need more programs, but the "
          + "node can read those versions only after the listed programs are installed")
      Messages.hint(
        "to install only the programs listed here, run "
          + "`registry-admin fetch-programs --store \(SafeText.word(directory)) \(found.joined(separator: " "))`")
    }
    failures.dropLast().forEach(Messages.report)
    if let last = failures.last { throw last }
    if tried.isEmpty, !json { try Output.standard().line("No program is missing.") }
  }

  /// The programs of the newest schema, and the one at which applying the logs stops. A new node may need that one for
  /// an earlier schema, or before it has stored any.
  private func needed(in store: Corestore, _ isStopped: inout Bool) throws -> [Wanted] {
    let node = try RegistryNode.existing(in: store)
    let awaited = (node.application.programs as? StorePrograms)?.lastMissing.map { [$0] } ?? []
    isStopped = !awaited.isEmpty
    let reader = try location.openNode(isReadOnly: true)
    var current: [Definition.Program] = []
    do { current = try reader.read { try RegistryNode(reader).newestDefinition().programs } } catch
      where !awaited.isEmpty
    {}
    let all = awaited + current
    return all.map { one in (one.fileName, all.first { $0.fileName == one.fileName && $0.pin != nil }?.pin) }
  }

  private func fetch(_ name: String, _ pin: Fixed32?, _ store: Corestore, _ directory: String) throws {
    let path = StorePrograms.folder(ofStore: directory) + "/" + name
    guard let request = pin.flatMap({ ProgramRequest(name: name, hash: $0) }) else {
      throw ToolError(
        .refused, "cannot fetch the program \(name), because the schema pins no hash with which to verify the download",
        hint: "copy the executable to \(path); hdb-program(5) says how to pin it")
    }
    guard access(path, F_OK) != 0 else {
      guard access(path, X_OK) == 0 else {
        throw ToolError(
          .refused, "cannot install the program: \(path) already exists, but is not executable",
          hint: "make the file executable (chmod +x) or remove it; then run this command again")
      }
      throw ToolError(
        .refused, "cannot install the program: \(path) already exists, but does not match the pinned hash",
        hint: "remove the file, and run this command again")
    }
    let download = try ProgramDownload(request, store, directory: directory)
    let source = try download.perform(installs: !isDryRun)
    let (output, hash) = (Output.standard(), Hex.encode(request.hash.bytes))
    if json {
      try output.line([
        "name": .string(name), "sha256": .string(hash), "from": .string(source), "dryRun": .bool(isDryRun),
      ])
    } else {
      try output.line("\(isDryRun ? "would install" : "Installed") \(name) from \(source), SHA-256 \(hash)")
    }
    try output.flush()
  }
}
