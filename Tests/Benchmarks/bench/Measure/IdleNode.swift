import Glibc

/// `rpc-serve` on a new registry.
final class IdleNode {
  /// Its key and address.
  let name: Substring
  private let server: RunningProgram
  private let dht: DHTProgram?

  init(_ workspace: Workspace, dht: DHTProgram? = nil) throws {
    self.dht = dht
    let (store, log) = (workspace.fresh("store"), workspace.fresh("log"))
    guard try Program(workspace.tools + "/registry-admin", ["init", "--public", "--store", store]).wait() == 0 else {
      throw BenchError("init failed")
    }
    server = try RunningProgram(
      workspace.tools + "/rpc-serve", ["--store", store, "--listen", "127.0.0.1:0", "--dht", dht?.address ?? "none"],
      errors: log)
    try server.wait(until: "@", in: log)
    name = try readText(log).split(whereSeparator: \.isWhitespace).first { $0.contains("@") } ?? ""
    if dht != nil { try server.wait(until: name.prefix { $0 != "@" } + "\n", in: log) }
  }

  func memory() throws -> Sample {
    // Meanwhile, the memory of the start is released, and timers have run.
    usleep(300_000)
    return .quantity(try server.program.residentMegabytes())
  }
}
