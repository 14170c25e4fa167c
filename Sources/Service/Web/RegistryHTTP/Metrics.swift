import Autobase
import ByteCoding
import HypercoreCrypto
import Registry
import RegistryNode

/// What a node has counted about its mirrors and their upstream since it started.
package typealias MirrorFigures = (
  hits: UInt64, misses: UInt64, requests: UInt64, bytes: UInt64, failures: [String: UInt64]
)

/// The state of a node for Prometheus.
enum Metrics {
  /// - Parameter counts: the collections whose number of records is known.
  static func text(
    _ status: NodeStatus, _ figures: NodeFigures, _ mirrors: MirrorFigures?,
    counts: [(collection: RecordCollection, count: Int)]
  ) -> String {
    var metrics = MetricsText()
    metrics.add("build_info", "The software version of the node.", [([("version", figures.software)], 1)])
    for (collection, count) in counts where collection.isEntries {
      metrics.add("entries", "Entries in the registry.", count)
    }
    metrics.add(
      "records", "Records in each collection.", counts.map { ([("collection", $0.collection.name)], $0.count) })
    if let view = status.view {
      metrics.add("view_length_blocks", "Length of the database's view.", view.length)
      metrics.add(
        "view_signed_length_blocks", "Length of the part of the view that a majority has signed.", view.signedLength)
      metrics.add(
        "view_unsigned_blocks", "Blocks of the view that a majority has not signed yet.",
        Int(view.length) - Int(view.signedLength))
    }
    metrics.add(
      "time_to_sign_seconds", "Time that new blocks of the view waited until a majority had signed them.",
      count: figures.signing.count, milliseconds: figures.signing.milliseconds)
    add(status, to: &metrics)
    metrics.add("connections", "Open connections for RPC calls and log replication.", figures.connectionCount)
    metrics.add(
      "calls_waiting", "Calls that are waiting for an external command, for missing blocks or for another process.",
      figures.waitingCallCount)
    let calls = figures.callCounts.sorted { ($0.key.method, $0.key.code) < ($1.key.method, $1.key.code) }
    metrics.add(
      "calls_total", "Answered calls.", calls.map { ([("method", $0.key.method), ("code", $0.key.code)], $0.value) })
    metrics.add("store_size_bytes", "Size of the store's database on disk.", figures.storeByteCount)
    if let space = figures.space {
      metrics.add("store_files_bytes", "Size of the store's large files on disk.", space.files)
      metrics.add("store_uploads_bytes", "Size of unfinished uploads on disk.", space.uploads)
    }
    if let history = figures.space?.history {
      metrics.add(
        "store_history_bytes", "Estimated disk space that `registry-admin compact --keep-changes 0` would free.",
        history.blocks)
      metrics.add(
        "store_history_hashes_bytes",
        "Estimated additional disk space that a compaction would free with --drop-hashes.",
        history.hashes)
    }
    metrics.add(
      "trash_bytes", "Maximum space that emptying the trash frees on this node.",
      status.live?.copies?.trashByteCount ?? 0)
    if let free = figures.freeByteCount { metrics.add("disk_free_bytes", "Free space on the disk of the store.", free) }
    if let mirrors {
      metrics.add(
        "upstream_hits_total", "Downloads of mirrored files that were served without fetching from the upstream.",
        mirrors.hits)
      metrics.add(
        "upstream_misses_total", "Downloads for which the file had to be fetched from the upstream.", mirrors.misses)
      metrics.add("upstream_requests_total", "Requests to the upstream.", mirrors.requests)
      metrics.add("upstream_fetched_bytes_total", "Bytes of files fetched from the upstream.", mirrors.bytes)
      metrics.add(
        "upstream_failures_total", "Requests to the upstream that failed.",
        mirrors.failures.sorted(by: <).map { ([("kind", $0.key)], $0.value) })
    }
    return metrics.text
  }

  private static func add(_ status: NodeStatus, to metrics: inout MetricsText) {
    let nodes = status.live?.nodes ?? []
    func labels(_ key: Fixed32) -> MetricsText.Labels {
      [("log", KeyIdentifier.encode(key)), ("node", nodes.first { $0.key == key }?.name ?? "")]
    }
    let logs = (status.live?.logs ?? []).filter(\.isOfRegistry).map { log in
      (labels: labels(log.key) + [("role", log.role ?? "")], log: log)
    }
    metrics.add("log_length_blocks", "Known length of each log.", logs.map { ($0.labels, $0.log.knownLength) })
    metrics.add(
      "log_stored_blocks",
      "Blocks of each log that this node has, up to the first missing block. "
        + "Blocks deleted by a compaction count as present.",
      logs.map { log in (log.labels, status.storedLength(of: log.log)) })
    metrics.add(
      "node_up", "Whether each node of the registry was heard from recently.",
      nodes.map { (labels($0.key), $0.presence == .up ? 1 : 0) })
    func reasons(_ waits: [NodeWait]) -> [(MetricsText.Labels, Int)] {
      Set(waits.map(\.reason)).sorted().map { ([("reason", $0)], 1) }
    }
    metrics.add(
      "waits", "The conditions that the node is waiting for, labeled by reason.",
      reasons(status.waits + status.problems))
    metrics.add("problems", "Problems that require an operator's action, by reason.", reasons(status.problems))
    metrics.add("healthy", "Whether /health answers with 200.", status.problems.isEmpty ? 1 : 0)
    metrics.add("ready", "Whether /ready answers with 200.", status.obstacles.isEmpty ? 1 : 0)
    metrics.add(
      "conflicts_total", "Stored writes that were later refused, or overwritten by a write that had not seen them.",
      [([("kind", "refused")], status.conflicts.refused), ([("kind", "replaced")], status.conflicts.replaced)])
    metrics.add("conflicts_open", "Lost writes that nobody has repaired or dismissed.", status.conflicts.open)
    let copies = status.live?.copies
    metrics.add("versions", "Versions of models.", copies?.versionCount ?? 0)
    metrics.add("versions_kept", "Versions of which this node has all files.", copies?.keptCount ?? 0)
    metrics.add(
      "versions_short_of_copies", "Model versions whose files are not stored on a majority of the members.",
      copies?.shortCount ?? 0)
    if let scrub = status.live?.scrub {
      metrics.add(
        "scrub_time_seconds", "When all logs and views were last checked for damage.", (scrub.time ?? 0) / 1_000)
      metrics.add(
        "scrub_damaged_total", "Damaged blocks and hashes found in logs, views or files of models.", scrub.damageCount)
      metrics.add(
        "scrub_lost_blocks", "Damaged blocks that have not yet been replaced with an intact copy from a peer.",
        scrub.lostCount)
    }
    for case (let name, let job?) in [("backup", status.live?.backup), ("compaction", status.live?.compaction)] {
      metrics.add("\(name)_time_seconds", "When the last successful \(name) began, or 0.", (job.time ?? 0) / 1_000)
    }
    if let age = status.live?.backup?.age {
      metrics.add("backup_age_seconds", "Age of this node's last successful backup snapshot.", age / 1_000)
    }
    if let age = status.clusterBackup?.age {
      metrics.add(
        "cluster_backup_age_seconds", "Age of the newest successful backup snapshot among all members.", age / 1_000)
    }
    metrics.add(
      "grant_expiry_time_seconds",
      "The next expiry time among the grants with each name. If all have expired, the most recent expiry time.",
      status.grantExpiries.map { ([("name", $0.name)], $0.time / 1_000) })
    if let https = status.live?.https {
      metrics.add("tls_certificate_expiry_time_seconds", "When the certificate in use expires.", https.expiry / 1_000)
      metrics.add(
        "tls_certificate_current", "Whether the certificate in use matches the certificate files on disk.",
        https.isCurrent ? 1 : 0)
    }
    metrics.add("replicating_peers", "Connections that replicate logs.", status.live?.replicatingCount ?? 0)
  }
}

extension NodeStatus {
  fileprivate func storedLength(of log: Log) -> UInt64 {
    let compacted = logs.first { $0.key == log.key && $0.historyStart > 0 }
    return compacted.map { min($0.reachedLength, log.length) } ?? log.contiguousLength
  }
}
