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

  /// The same through a node, from an upstream that sends 1 Gbit/s.
  static let mirror = [
    firstDownload("mirror-first", clientCount: 1), firstDownload("mirror-first-20", clientCount: 20),
    Row(
      name: "mirror-kept", title: "a file that was fetched from an upstream", unit: .gigabytesPerSecond,
      aim: .share(0.9),
      limit: "an own one"
    ) { workspace in
      let servers = try FileServers(workspace)
      let address = try servers.mirrored()
      return Pair(
        ours: { try servers.fetch(address, clientCount: 1) }, limit: { try servers.fetch(servers.ours, clientCount: 1) }
      )
    },
    Row(
      name: "mirror-memory", title: "memory of rpc-serve after it has fetched 1 GiB", unit: .megabytes,
      aim: .share(0.8),
      limit: "the same for 128 MiB"
    ) { workspace in
      let peaks = try [1024, 128].map { megabytes in
        let servers = try FileServers(workspace, megabytes: megabytes)
        _ = try servers.mirrored()
        return try servers.node.program.megabytes("VmHWM:")
      }
      return Pair(ours: { .quantity(peaks[0]) }, limit: { .quantity(peaks[1]) })
    },
  ]

  /// The rate is that of one client. A second request to the upstream fails the row.
  private static func firstDownload(_ name: String, clientCount: Int) -> Row {
    Row(
      name: name, title: "the first download through a node, \(clientCount) at once", unit: .gigabytesPerSecond,
      aim: clientCount == 1 ? .share(0.8) : .none, limit: "one straight from the upstream"
    ) { workspace in
      let servers = try FileServers(workspace, megabytes: 512)
      return Pair(
        ours: { try servers.fetchThrough(clientCount: clientCount) },
        limit: { try servers.fetch(servers.upstream + "/straight/resolve/main/file", clientCount: 1) })
    }
  }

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

/// A node and nginx, which serve the same file. Nginx is also the node's upstream, and has the file under any name.
private final class FileServers {
  let node: RunningProgram
  let ours: String
  let nginx: String
  let upstream: String
  private let other: RunningProgram
  private let gigabytes: Double
  private let (hub, folder): (String, String)
  private var modelCount = 0

  init(_ workspace: Workspace, megabytes: Int = 1024) throws {
    let run = Self.run
    let files = try ModelFiles(workspace, megabytes: megabytes)
    let (folder, store, log) = (workspace.fresh("file"), workspace.fresh("store"), workspace.fresh("log"))
    let ports = try (EtcdCluster.freePort(), EtcdCluster.freePort())
    (gigabytes, self.folder) = (files.gigabytes, folder)
    (hub, upstream) = ("http://127.0.0.1:\(ports.0)", "http://127.0.0.1:\(ports.1)")
    (ours, nginx) = ("http://127.0.0.1:\(ports.0)/bench/model/resolve/main/file", "http://127.0.0.1:\(ports.1)/file")
    try run("mkdir '\(folder)' && cat '\(files.folder)'/* >'\(folder)/file'")
    workspace.drop(files.folder)
    try run("'\(workspace.tools)/registry-admin' init --store '\(store)'")
    node = try RunningProgram(
      workspace.tools + "/rpc-serve",
      [
        "--store", store, "--drives", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:\(ports.0)", "--upstream",
        upstream, "--upstream-allow", "far/*",
      ], errors: log)
    try node.wait(until: "listening http", in: log)
    try run("'\(workspace.tools)/hc-drive' publish --store '\(store)' '\(folder)' bench/model && sync")
    let id = String(repeating: "1", count: 40)
    try run(
      """
      cd '\(folder)' && echo '{"sha": "\(id)"}' >revision && printf '[{"type": "file", "path": "file", "oid": "\(id)",
      "lfs": {"oid": "%s", "size": %s}}]' "$(sha256sum <file | cut -c 1-64)" "$(stat -c %s file)" >tree
      """)
    let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map { "\($0)_temp_path \($0);" }.joined()
    let settings = """
      daemon off; \(getuid() == 0 ? "user root;" : "") worker_processes auto; pid nginx.pid; error_log stderr notice;
      events {} http { \(temporary) access_log off; sendfile on; server { listen 127.0.0.1:\(ports.1); root .;
      location ~ /(revision|tree)/ { try_files /$1 =404; }
      location ~ /resolve/ { access_log requests; limit_rate 125000000; try_files /file =404; } } }
      """
    let errors = workspace.fresh("nginx")
    let command = "cd '\(folder)' && echo '\(settings)' >conf && PATH=$PATH:/usr/sbin exec nginx -e stderr -p . -c conf"
    other = try RunningProgram("/bin/sh", ["-c", command], errors: errors)
    try other.wait(until: "start worker", in: errors)
  }

  private static func run(_ command: String) throws {
    guard try Program("/bin/sh", ["-c", command]).wait() == 0 else { throw BenchError("this failed: \(command)") }
  }

  /// Downloads the file under a new name, and waits until the node keeps it.
  func fetchThrough(clientCount: Int) throws -> Sample {
    modelCount += 1
    let (name, start) = ("far/\(modelCount)", now())
    _ = try fetch("\(hub)/\(name)/resolve/main/file", clientCount: clientCount)
    let sample = Sample(operations: gigabytes, seconds: now() - start)
    try Self.run(
      """
      timeout 120 sh -c 'until curl -s --noproxy "*" \(hub)/api/models/\(name) | grep -q keptFiles.:1; do sleep 0.1; done' &&
      [ "$(grep -c /\(name)/ '\(folder)/requests')" = 1 ]
      """)
    return sample
  }

  func mirrored() throws -> String {
    _ = try fetchThrough(clientCount: 1)
    return "\(hub)/far/\(modelCount)/resolve/main/file"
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
