extension Row {
  /// What years of use cost: each row does the same at an aged cluster, and at a new cluster with the same records.
  ///
  /// The order of the rows matters. The first three meet a new cluster that has never been compacted, so its logs have
  /// no gaps. The others first compact both clusters, since history would make the new cluster the larger one.
  static let aged = [
    ofAge("aged-put", "a signed put, median") { cluster, _ in median(try cluster.overwrite(50)) },
    ofAge("aged-read", "a read by name, median") { cluster, _ in median(try cluster.read(1_000)) },
    ofAge("aged-start", "a start, until the first read") { cluster, _ in
      cluster.first.stop()
      return try milliseconds {
        try cluster.start(cluster.first)
        _ = try cluster.read(1)
      }
    },
    ofAge("aged-backup", "a backup into a file", compactsFirst: true) { cluster, workspace in
      let file = workspace.fresh("backup")
      defer { workspace.drop(file) }
      return try milliseconds { try cluster.first.admin("backup", file) }
    },
    ofAge("aged-compact", "a compaction after 50 puts", compactsFirst: true) { cluster, _ in
      _ = try cluster.overwrite(50)
      return try milliseconds { try cluster.first.compact() }
    },
    ofAge("aged-join", "a new node gets all records", compactsFirst: true) { cluster, _ in try cluster.visit() },
    ofAge("aged-size", "the store of a stopped node", unit: .megabytes, compactsFirst: true) { cluster, _ in
      cluster.first.stop()
      let size = try cluster.first.megabytes()
      try cluster.start(cluster.first)
      return size
    },
  ]

  private static func ofAge(
    _ name: String, _ title: String, unit: Unit = .milliseconds, compactsFirst: Bool = false,
    _ measure: @escaping @Sendable (ToolCluster, Workspace) throws -> Double
  ) -> Row {
    // A figure that is a quarter worse has the ratio 0.8.
    Row(
      name: name, title: "aged cluster, \(title)", unit: unit, aim: .share(0.8),
      limit: "a new cluster with the same records" + (compactsFirst ? ", compacted" : "")
    ) { workspace in
      let clusters = try AgedClusters.shared(in: workspace)
      if compactsFirst {
        try clusters.aged.compact()
        try clusters.new.compact()
      }
      func round(at cluster: ToolCluster) throws -> Sample {
        let figure = try measure(cluster, workspace)
        // The work that one round leaves behind must not slow the next round.
        try cluster.settle()
        return .quantity(figure)
      }
      return Pair(ours: { try round(at: clusters.aged) }, limit: { try round(at: clusters.new) })
    }
  }
}
