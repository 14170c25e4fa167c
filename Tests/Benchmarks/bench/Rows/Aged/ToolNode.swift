import Glibc
import JSON

/// A node of a registry on the loopback, which is operated only through the tools.
final class ToolNode {
  let baseKey: String
  let localKey: String
  /// The node as `KEY@HOST:PORT`; nil while it is stopped.
  private(set) var server: String?
  private var running: RunningProgram?
  private let store: String
  private let tools: Tools
  private let dropsHashes: Bool

  /// Runs a tool to its end, and returns its output.
  private struct Tools {
    let folder: String
    /// The beginning of the names of the files that take what a tool prints.
    let scratch: String

    func run(_ tool: String, _ arguments: [String]) throws -> String {
      let (output, errors) = (scratch + ".out", scratch + ".err")
      let path = tool.hasPrefix("/") ? tool : "\(folder)/\(tool)"
      guard try Program(path, arguments, output: output, errors: errors).wait() == 0 else {
        throw BenchError("\(tool) \(arguments.joined(separator: " ")): \(try readText(errors))")
      }
      return try readText(output)
    }
  }

  /// Creates the store of a new registry, or of the registry with the given key.
  init(_ workspace: Workspace, joining base: String? = nil) throws {
    let store = workspace.fresh("node")
    let tools = Tools(folder: workspace.tools, scratch: store)
    let joining = base.map { ["--base", $0] } ?? ["--public"]
    let keys = try JSON(parsing: tools.run("registry-admin", ["init", "--json", "--store", store] + joining))
    guard let baseKey = keys["baseKey"]?.string, let localKey = keys["localKey"]?.string else {
      throw BenchError("init has printed no keys")
    }
    self.baseKey = baseKey
    self.localKey = localKey
    self.store = store
    self.tools = tools
    dropsHashes = try tools.run("registry-admin", ["compact", "--help"]).contains("--drop-hashes")
  }

  /// Starts the node, and returns when it listens. The node dials the peers, and nobody dials its port after a restart.
  func start(peers: [String]) throws {
    let log = store + ".log"
    let options = ["--store", store, "--listen", "127.0.0.1:0", "--advertise", "none", "--open-write"]
    let running = try RunningProgram(
      tools.folder + "/rpc-serve", options + peers.flatMap { ["--peer", $0] }, errors: log)
    self.running = running
    // A start takes milliseconds, so the pauses between two looks must be shorter than that.
    try waitUntil("a node listens", pause: 200) {
      guard !running.program.hasEnded else { throw BenchError("a node has ended: \(try readText(log))") }
      let wholeLines = try readText(log).split(separator: "\n", omittingEmptySubsequences: false).dropLast()
      let line = wholeLines.first { $0.contains("listening ") && $0.contains("@127.0.0.1:") }
      server = line?.split(separator: " ").last.map(String.init)
      return server != nil
    }
  }

  func stop() {
    running = nil
    server = nil
  }

  /// Stops the node, and deletes its store.
  func discard(in workspace: Workspace) {
    stop()
    workspace.drop(store)
  }

  func admin(_ arguments: String...) throws { _ = try tools.run("registry-admin", arguments + ["--store", store]) }

  /// Deletes all history, and its hashes if the tools can do that.
  func compact() throws {
    let command = ["compact", "--keep-changes", "0", "--yes", "--json", "--store", store]
    let report = try JSON(parsing: tools.run("registry-admin", command + (dropsHashes ? ["--drop-hashes"] : [])))
    guard !dropsHashes || report["dropsHashes"] == .bool(true) else {
      throw BenchError("a compaction has kept the hashes: \(try readText(store + ".err"))")
    }
  }

  /// All records, as lines of JSON.
  func records() throws -> String { try tools.run("hdb-view", ["scan", "entry", "--json", "--store", store]) }

  /// What the store's folder takes on the disk. The database may have holes, so its length would say too much.
  func megabytes() throws -> Double {
    let output = try tools.run("/usr/bin/env", ["du", "-sk", store])
    guard let kilobytes = Double(output.prefix(while: \.isNumber)) else { throw BenchError("du prints \(output)") }
    return kilobytes * 1024 / 1e6
  }
}

/// Waits for a condition, for at most five minutes of real time, also when processor time is measured.
///
/// - Parameter pause: the microseconds between two looks.
func waitUntil(_ what: String, pause: UInt32 = 20_000, _ isSo: () throws -> Bool) throws {
  let deadline = time(nil) + 300
  while try !isSo() {
    guard time(nil) < deadline else { throw BenchError("after five minutes it is not so that \(what)") }
    usleep(pause)
  }
}

/// The time that `work` takes.
func milliseconds(_ work: () throws -> Void) rethrows -> Double { try timed(1, work).seconds * 1e3 }
