extension Row {
  /// Three nodes as processes of their own.
  static let nodes = [
    put("node-put", title: "3 processes, put acknowledged, median", syncs: 2, allowance: 1) { $0.acknowledged },
    put("node-signed", title: "3 processes, put signed by the quorum, median", syncs: 6, allowance: 5) { $0.signed },
    Row(
      name: "node-staged", title: "the same at a node from three stages", unit: .milliseconds, aim: .share(0.5),
      limit: "at a node in one process"
    ) { workspace in
      let (staged, whole) = (try RegistryCluster(workspace, isStaged: true), try RegistryCluster(workspace))
      return Pair(
        ours: { .quantity(median(try staged.puts(20).signed)) }, limit: { .quantity(median(try whole.puts(20).signed)) }
      )
    },
    together,
    Row(
      name: "node-etcd", title: "3 processes, put signed by the quorum, median", unit: .milliseconds,
      limit: "etcd with 3 nodes, a put by gRPC"
    ) { workspace in
      let etcd = try EtcdCluster(workspace)
      let cluster = try RegistryCluster(workspace)
      return Pair(
        ours: { .quantity(median(try cluster.puts(20).signed)) }, limit: { .quantity(median(try etcd.puts(20))) })
    },
    Row(
      name: "node-etcd-64", title: "3 processes, 64 puts in flight, until all are signed",
      limit: "etcd with 3 nodes, 64 puts in flight by gRPC"
    ) { workspace in
      let etcd = try EtcdCluster(workspace)
      let cluster = try RegistryCluster(workspace)
      return Pair(
        ours: { try cluster.puts(2_000, inFlight: window) }, limit: { try etcd.puts(2_000, inFlight: window) })
    },
    Row(
      name: "node-etcd-stream", title: "3 processes, each put when the one before is on disk, until all are signed",
      limit: "etcd with 3 nodes, one put after the other by gRPC"
    ) { workspace in
      let etcd = try EtcdCluster(workspace)
      let cluster = try RegistryCluster(workspace)
      return Pair(ours: { try cluster.puts(500, inFlight: 1) }, limit: { try etcd.puts(500, inFlight: 1) })
    },
    fresh(
      "node-fresh", "median", .milliseconds, ours: { .quantity(median(try $0.times(500, $1))) },
      theirs: { .quantity(median(try $0.gets(500))) }),
    fresh(
      "node-fresh-64", "64 in flight", .perSecond, ours: { try $0.rate(10_000, inFlight: window, $1) },
      theirs: { try $0.gets(10_000, inFlight: window) }),
  ]

  private static let window = 64

  private static func fresh(
    _ name: String, _ title: String, _ unit: Unit,
    ours: @escaping @Sendable (HTTPCallers, () -> String) throws -> Sample,
    theirs: @escaping @Sendable (EtcdCluster) throws -> Sample
  ) -> Row {
    Row(
      name: name, title: "3 processes, fresh get over HTTP, \(title)", unit: unit, aim: .share(0.5),
      limit: "etcd with 3 nodes, a linearizable read by gRPC"
    ) { workspace in
      let (etcd, port) = (try EtcdCluster(workspace), try EtcdCluster.freePort())
      let (cluster, callers) = (try RegistryCluster(workspace, httpPort: port), HTTPCallers(port: port))
      _ = (try cluster.puts(2_000, inFlight: window), try etcd.puts(2_000, inFlight: window))
      return Pair(ours: { try ours(callers, cluster.get) }, limit: { try theirs(etcd) })
    }
  }

  private static let together = Row(
    name: "node-signed-64", title: "3 processes, 64 puts in flight, until all are signed", aim: .figure(5_000),
    limit: "the same entries in 3 SQLite tables with 3 indexes, 64 in a transaction, each on disk"
  ) { workspace in
    let cluster = try RegistryCluster(workspace)
    let tables = try (0..<3).map { _ in try RawTable(workspace.fresh("raw.db"), durable: true) }
    var count: UInt64 = 0
    return Pair(
      ours: { try cluster.puts(2_000, inFlight: window) },
      limit: {
        try repeated(for: workspace.budget, step: window) {
          for table in tables {
            try table.transaction {
              for number in count..<count + UInt64(window) {
                let key = Array("entry-\(number)".utf8)
                try table.put(key, [UInt8](repeating: 0, count: 50))
                for index in 1...3 { try table.index([UInt8(index)] + key, key) }
              }
            }
          }
          count += UInt64(window)
        }
      })
  }

  private static func put(
    _ name: String, title: String, syncs: Double, allowance: Double,
    _ figure: @escaping @Sendable (RegistryCluster.Latency) -> [Double]
  ) -> Row {
    Row(
      name: name, title: title, unit: .milliseconds, aim: .share(1),
      limit: "what is aimed at: \(Int(syncs)) times fdatasync, and \(Int(allowance)) ms"
    ) { workspace in
      let cluster = try RegistryCluster(workspace)
      let file = try AppendFile(workspace.fresh("syncs"), size: 4096)
      return Pair(
        ours: { .quantity(median(figure(try cluster.puts(20)))) },
        limit: {
          let sample = try repeated(for: workspace.budget) { try file.append() }
          return .quantity(syncs * 1000 / sample.rate + allowance)
        })
    }
  }
}
