import ByteCoding
import Glibc
import ToolKit
import Transport
import TransportToolKit

/// Finds the nodes of a registry with `hdb-view nodes`. To check a chain here would make every call load the engine.
enum NodeSearch {
  /// Ends the process with the status of that command if it fails, since it has said why.
  static func run(
    _ registry: BaseOptions, _ servers: [ServerArgument], _ dht: DHTOptions, toCall method: String,
    timeoutMilliseconds: Int64
  ) throws -> [ServerArgument] {
    var words = [System.sibling("hdb-view") ?? "hdb-view", "nodes", "--timeout", "\(timeoutMilliseconds)ms"]
    words += Messages.arguments + servers.flatMap { ["--peer", $0.peer.lacksKey ? "\($0.address)" : "\($0)"] }
    for (option, key) in [("--base", registry.base), ("--system", registry.system)] {
      if let key { words += [option, "\(key.key)"] }
    }
    words += ["--needed-right", Identity.Right(toCall: method).rawValue]
    if let file = try Identity.path() { words += ["--identity", file] }
    if dht.isOnCommandLine, case let nodes = try dht.nodes().map({ "\($0)" }) {
      words += ["--dht", nodes.isEmpty ? "none" : nodes.joined(separator: ",")]
    }
    // In variables, the shell takes no word for a command.
    let variables = words.enumerated().map { ("_WORD\($0)", $1) }
    var child: ChildProcess
    do {
      child = try ChildProcess(
        "exec " + variables.map { "\"$\($0.0)\"" }.joined(separator: " "),
        environment: Dictionary(uniqueKeysWithValues: variables), capturesErrors: false)
    } catch { throw ToolError(.localIO, "\(error)") }
    var lines = LineBuffer(limit: 1 << 12)
    var item = pollfd(fd: child.output, events: Int16(POLLIN), revents: 0)
    repeat { poll(&item, 1, -1) } while lines.read(child.output)
    let status = child.waitForEnd(until: .now + .seconds(10)) ?? 127
    guard status < 126 else {
      throw ToolError(
        .localIO, "--base needs the tool hdb-view, which could not be run",
        hint: "put hdb-view in the same folder as rpc-call, or on the PATH")
    }
    if status == ExitStatus.temporary.rawValue, servers.count > 1 {
      throw ToolError(
        .temporary,
        "found no node of the database that accepts calls, after asking "
          + "\(servers.count) servers for their lists of nodes"
      )
    }
    if status != 0 { exit(status) }
    var found: [ServerArgument] = []
    while let line = try lines.next() { found.append(try ServerArgument.parse(String(decoding: line, as: UTF8.self))) }
    return found
  }
}
