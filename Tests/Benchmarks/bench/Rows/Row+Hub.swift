import Glibc

extension Row {
  /// A file of 1 GiB from the system's cache, fetched with curl.
  static let hub = [
    download("hub-get", clientCount: 1), download("hub-get-8", clientCount: 8),
    Row(
      name: "hub-memory", title: "memory of rpc-serve after 8 downloads at once", unit: .megabytes, aim: .figure(200),
      limit: "the same before them"
    ) { workspace in
      let servers = try FileServers(workspace)
      let before = try servers.node.program.residentMegabytes()
      return Pair(
        ours: {
          _ = try servers.fetch(servers.ours, clientCount: 8)
          return .quantity(try servers.node.program.megabytes("VmHWM:"))
        }, limit: { .quantity(before) })
    },
  ]

  private static func download(_ name: String, clientCount: Int) -> Row {
    Row(
      name: name, title: "a model's file over HTTP, \(clientCount) at once", unit: .gigabytesPerSecond,
      aim: .share(0.7),
      limit: "nginx with sendfile"
    ) { workspace in
      let servers = try FileServers(workspace)
      return Pair(
        ours: { try servers.fetch(servers.ours, clientCount: clientCount) },
        limit: { try servers.fetch(servers.nginx, clientCount: clientCount) })
    }
  }
}

/// A node and nginx, which serve the same file.
private final class FileServers {
  let node: RunningProgram
  let ours: String
  let nginx: String
  private let other: RunningProgram
  private let gigabytes: Double

  init(_ workspace: Workspace) throws {
    func run(_ command: String) throws {
      guard try Program("/bin/sh", ["-c", command]).wait() == 0 else { throw BenchError("this failed: \(command)") }
    }
    let files = try ModelFiles(workspace, megabytes: 1024)
    let (folder, store, log) = (workspace.fresh("file"), workspace.fresh("store"), workspace.fresh("log"))
    let ports = try (EtcdCluster.freePort(), EtcdCluster.freePort())
    gigabytes = files.gigabytes
    (ours, nginx) = ("http://127.0.0.1:\(ports.0)/bench/model/resolve/main/file", "http://127.0.0.1:\(ports.1)/file")
    try run("mkdir '\(folder)' && cat '\(files.folder)'/* >'\(folder)/file'")
    workspace.drop(files.folder)
    try run("'\(workspace.tools)/registry-admin' init --store '\(store)'")
    node = try RunningProgram(
      workspace.tools + "/rpc-serve",
      ["--store", store, "--drives", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:\(ports.0)"], errors: log)
    try node.wait(until: "listening http", in: log)
    try run("'\(workspace.tools)/hc-drive' publish --store '\(store)' '\(folder)' bench/model && sync")
    let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map { "\($0)_temp_path \($0);" }.joined()
    let settings = """
      daemon off; \(getuid() == 0 ? "user root;" : "") worker_processes auto; pid nginx.pid; error_log stderr notice;
      events {} http { \(temporary) access_log off; sendfile on; server { listen 127.0.0.1:\(ports.1); root .; } }
      """
    let errors = workspace.fresh("nginx")
    let command = "cd '\(folder)' && echo '\(settings)' >conf && PATH=$PATH:/usr/sbin exec nginx -e stderr -p . -c conf"
    other = try RunningProgram("/bin/sh", ["-c", command], errors: errors)
    try other.wait(until: "start worker", in: errors)
  }

  func fetch(_ address: String, clientCount: Int) throws -> Sample {
    let start = now()
    let clients = try (0..<clientCount).map { _ in
      try Program("/bin/sh", ["-c", "exec curl -sf --noproxy '*' \(address)"])
    }
    guard clients.map({ $0.wait() }).allSatisfy({ $0 == 0 }) else { throw BenchError("curl failed for \(address)") }
    return Sample(operations: gigabytes * Double(clientCount), seconds: now() - start)
  }
}
