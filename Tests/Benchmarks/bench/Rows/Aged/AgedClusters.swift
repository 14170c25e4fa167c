import CompactEncoding
import Glibc
import Registry

/// A cluster that has aged by twenty rounds, and a new cluster with the same records.
///
/// In each round, the cluster takes writes, all nodes compact, the first node restarts, and another member is replaced.
/// The first node is never replaced, so its store has been through all rounds.
struct AgedClusters {
  let aged: ToolCluster
  let new: ToolCluster

  private static let roundCount = 20

  /// The clusters of this run. Ageing takes minutes, so all rows share its result, and also its failure.
  static func shared(in workspace: Workspace) throws -> AgedClusters {
    let result = workspace.agedClusters ?? Result { try AgedClusters(workspace) }
    workspace.agedClusters = result
    return try result.get()
  }

  private init(_ workspace: Workspace) throws {
    let writeCount = max(1, getenv("BENCH_AGED_WRITES").flatMap { Int(String(cString: $0)) } ?? 250)
    let entries = try Entries(workspace.entries).bytes.map { try Entry(decoding: $0) }
    aged = try ToolCluster(workspace, entries: entries)
    for round in 0..<Self.roundCount {
      try aged.overwriteInBulk(2 * writeCount)
      try aged.rename(writeCount / 5)
      // Each single write costs a round of votes, and so leaves much more history than a write in bulk.
      for node in aged.nodes { _ = try aged.overwrite((writeCount + 2) / 3, at: node) }
      try aged.compact()
      aged.first.stop()
      try aged.start(aged.first)
      try aged.replace(at: 1 + round % 2)
    }
    new = try ToolCluster(workspace, entries: aged.entries)
    guard try aged.first.records() == new.first.records() else {
      throw BenchError("the aged cluster has other records than the new cluster")
    }
  }
}
