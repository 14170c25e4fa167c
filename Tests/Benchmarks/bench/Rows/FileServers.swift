import Glibc

/// A node and nginx, which serve the same file. Nginx is also the node's upstream, and has the file under any name.
final class FileServers {
  let node: RunningProgram
  let ours: String
  let nginx: String
  let upstream: String
  /// The addresses of the two servers without TLS, and with it.
  let (hub, secureHub, secureNginx): (String, String, String)
  private let other: RunningProgram
  private let gigabytes: Double
  private let folder: String
  private var modelCount = 0

  init(_ workspace: Workspace, megabytes: Int = 1024) throws {
    let run = Self.run
    let files = try ModelFiles(workspace, megabytes: megabytes)
    let (folder, store, log) = (workspace.fresh("file"), workspace.fresh("store"), workspace.fresh("log"))
    let ports = try (EtcdCluster.freePort(), EtcdCluster.freePort(), EtcdCluster.freePort(), EtcdCluster.freePort())
    let (certificate, key) = (workspace.fresh("certificate"), workspace.fresh("key"))
    try run(
      """
      openssl req -x509 -noenc -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=bench -keyout '\(key)' \
        -out '\(certificate)' 2>/dev/null
      """)
    (secureHub, secureNginx) = ("https://127.0.0.1:\(ports.2)", "https://127.0.0.1:\(ports.3)")
    (gigabytes, self.folder) = (files.gigabytes, folder)
    (hub, upstream) = ("http://127.0.0.1:\(ports.0)", "http://127.0.0.1:\(ports.1)")
    (ours, nginx) = ("http://127.0.0.1:\(ports.0)/bench/model/resolve/main/file", "http://127.0.0.1:\(ports.1)/file")
    try run("mkdir '\(folder)' && cat '\(files.folder)'/* >'\(folder)/file'")
    workspace.drop(files.folder)
    try run("'\(workspace.tools)/registry-admin' init --public --store '\(store)'")
    node = try RunningProgram(
      workspace.tools + "/rpc-serve",
      [
        "--store", store, "--drives", "--listen", "127.0.0.1:0", "--http", "127.0.0.1:\(ports.0)", "--upstream",
        upstream, "--upstream-allow", "far/*", "--https", "127.0.0.1:\(ports.2)", "--tls-certificate", certificate,
        "--tls-key", key,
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
      listen 127.0.0.1:\(ports.3) ssl; ssl_protocols TLSv1.3; ssl_certificate \(certificate); ssl_certificate_key \(key);
      location ~ /(revision|tree)/ { try_files /$1 =404; }
      location ~ /resolve/ { access_log requests; limit_rate 125000000; try_files /file =404; } } }
      """
    let errors = workspace.fresh("nginx")
    let command = "cd '\(folder)' && echo '\(settings)' >conf && PATH=$PATH:/usr/sbin exec nginx -e stderr -p . -c conf"
    other = try RunningProgram("/bin/sh", ["-c", command], errors: errors)
    try other.wait(until: "start worker", in: errors)
  }

  static func run(_ command: String) throws {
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
      try Program("/bin/sh", ["-c", "exec curl -sf --insecure --noproxy '*' \(address)"])
    }
    guard clients.map({ $0.wait() }).allSatisfy({ $0 == 0 }) else { throw BenchError("curl failed for \(address)") }
    return Sample(operations: gigabytes * Double(clientCount), seconds: now() - start)
  }
}
