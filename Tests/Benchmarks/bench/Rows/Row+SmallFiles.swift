extension Row {
  static let smallFiles = [
    Row(
      name: "mirror-small", title: "hc-drive mirror of 1,000 small files, 50 ms away", aim: .share(1),
      limit: "hf download"
    ) { workspace in
      let upstream = try DistantUpstream(workspace)
      return Pair(ours: upstream.mirror, limit: upstream.download)
    }
  ]
}

/// The tests' mock of the public hub, with one model of many different files. Each file is behind a redirect. An answer
/// takes one round trip, and a new connection two more, as for TCP and TLS.
private struct DistantUpstream {
  private static let fileCount = 1000
  private static let checkout = "/" + #filePath.split(separator: "/").dropLast(5).joined(separator: "/")
  private let workspace: Workspace
  private let server: RunningProgram
  private let address: String

  init(_ workspace: Workspace) throws {
    let (folder, log, port) = (workspace.fresh("upstream"), workspace.fresh("log"), try EtcdCluster.freePort())
    (self.workspace, address) = (workspace, "http://127.0.0.1:\(port)")
    let command = "exec python3 -B '\(Self.checkout)/Tests/Soak/soak/upstream.py' '\(folder)' \(port) >&2"
    server = try RunningProgram("/bin/sh", ["-c", command], errors: log)
    try server.wait(until: address, in: log)
    try run(
      """
      '\(Self.checkout)/scripts/install-client'; mkdir -p '\(folder)/far/small'; cd '\(folder)'
      head -c \(Self.fileCount * 4096) /dev/urandom | split -b 4096 -a 4 -d - far/small/
      echo '{"delay": 0.05, "connect": 0.1, "indirect": true}' >.fault
      """)
  }

  /// Each round has a new node, which has none of the files.
  func mirror() throws -> Sample {
    let (store, log) = (workspace.fresh("store"), workspace.fresh("log"))
    try run("'\(workspace.tools)/registry-admin' init --store '\(store)'")
    let node = try RunningProgram(
      workspace.tools + "/rpc-serve", ["--store", store, "--drives", "--listen", "127.0.0.1:0"], errors: log)
    defer { keep(node) }
    try node.wait(until: "listening", in: log)
    return try timed(Self.fileCount) {
      try run("'\(workspace.tools)/hc-drive' mirror --store '\(store)' --upstream \(address) far/small")
    }
  }

  func download() throws -> Sample {
    try timed(Self.fileCount) {
      try run(
        """
        export HF_HUB_CACHE='\(workspace.fresh("cache"))' HF_HOME='\(workspace.fresh("home"))' HF_ENDPOINT=\(address)
        export HF_HUB_DISABLE_TELEMETRY=1 HF_HUB_DISABLE_UPDATE_CHECK=1 HF_HUB_DISABLE_PROGRESS_BARS=1
        unset HF_HUB_OFFLINE HF_HUB_DOWNLOAD_TIMEOUT HF_HUB_ETAG_TIMEOUT HF_TOKEN
        '\(Self.checkout)/.build/client/bin/hf' download far/small
        """)
    }
  }

  private func run(_ command: String) throws {
    let errors = workspace.fresh("errors")
    let script = "export NO_PROXY=127.0.0.1 no_proxy=127.0.0.1; \(command)"
    guard try Program("/bin/sh", ["-ec", script], errors: errors).wait() == 0 else {
      throw BenchError("this failed: \(command): \(try readText(errors).suffix(200))")
    }
  }
}
