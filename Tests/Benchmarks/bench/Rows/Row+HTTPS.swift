extension Row {
  /// The node's own TLS. Both servers speak TLS 1.3 with a P-256 certificate.
  static let https = [
    Row(
      name: "https-get", title: "a model's file of 1 GiB over HTTPS", unit: .gigabytesPerSecond, aim: .share(0.7),
      limit: "nginx with TLS"
    ) { workspace in
      let servers = try FileServers(workspace)
      return Pair(
        ours: { try servers.fetch(servers.secureHub + "/bench/model/resolve/main/file", clientCount: 1) },
        limit: { try servers.fetch(servers.secureNginx + "/file", clientCount: 1) })
    },
    Row(
      name: "https-small", title: "one record over HTTPS, 16 connections", aim: .share(0.7),
      limit: "the same without TLS"
    ) { workspace in
      let servers = try FileServers(workspace, megabytes: 256)
      let report = workspace.fresh("report")
      return Pair(
        ours: { try requestRate(servers.secureHub + "/entries/bench/model", report) },
        limit: { try requestRate(servers.hub + "/entries/bench/model", report) })
    },
    Row(
      name: "https-memory", title: "memory of rpc-serve after it has sent 1 GiB over HTTPS", unit: .megabytes,
      aim: .share(0.8), limit: "the same for 256 MiB"
    ) { workspace in
      let peaks = try [1024, 256].map { megabytes in
        let servers = try FileServers(workspace, megabytes: megabytes)
        _ = try servers.fetch(servers.secureHub + "/bench/model/resolve/main/file", clientCount: 1)
        return try servers.node.program.megabytes("VmHWM:")
      }
      return Pair(ours: { .quantity(peaks[0]) }, limit: { .quantity(peaks[1]) })
    },
  ]

  /// Lets wrk ask for two seconds. An error or a status other than 2xx fails the row.
  private static func requestRate(_ address: String, _ report: String) throws -> Sample {
    try FileServers.run("wrk -t 1 -c 16 -d 2s \(address) >'\(report)' && ! grep -e Non-2xx -e errors '\(report)'")
    let words = try readText(report).split(whereSeparator: \.isWhitespace)
    guard let rate = words.drop(while: { $0 != "Requests/sec:" }).dropFirst().first.flatMap({ Double($0) }) else {
      throw BenchError("wrk names no rate for \(address)")
    }
    return Sample(operations: rate, seconds: 1)
  }
}
