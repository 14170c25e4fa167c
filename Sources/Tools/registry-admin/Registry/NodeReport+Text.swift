import Autobase
import CompactEncoding
import Corestore
import RegistryNode
import ToolKit

extension NodeReport {
  /// Writes the full form of the status.
  func write(to output: Output, _ options: OutputOptions) throws {
    var table = Table()
    for row in rows(options).all { table.add(row.label, row.text) }
    try table.write(to: output)
    guard !members.isEmpty else { return }
    try output.line()
    var writers = Table(
      ("WRITER", .left), ("NAME", .left), ("ROLE", .left), ("LENGTH", .right), ("INDEXED", .right), ("STORED", .right),
      ("SEEN", .left),
      ("VOTE", .left), ("RELEASE", .left))
    for (key, member) in members {
      let log = base.writers.first { $0.key == key }
      writers.add(
        options.text(key) + (key == keys.local ? " (local)" : ""), nodes.name(key) ?? "", role(key, member),
        "\(member.length)", "\(log?.indexedLength ?? 0)", "\(log?.length ?? 0)",
        member.isRemoved && !base.indexers.contains(key) ? "" : seenText(key), voteText(key),
        nodes.release(key) ?? "")
    }
    try writers.write(to: output)
    try output.line()
    var known = Table(
      ("LOG", .left), ("ROLE", .left), ("LENGTH", .right), ("HERE", .right), ("SIGNED", .right), ("REMOTE", .right),
      ("%", .right), ("PEERS", .right))
    for log in status.logs {
      known.add(
        nodes.beside(options.text(log.key)), (log.role ?? "") + (log.isFrozen ? ", frozen" : ""), "\(log.length)",
        "\(log.contiguousLength)", "\(log.signedLength ?? 0)", log.remoteLength.map { "\($0)" } ?? "?",
        "\(log.percent)",
        log.peerCount.map { "\($0)" } ?? "?")
    }
    try known.write(to: output)
  }

  /// Whether a writer is up, or else when its log last grew here.
  private func seenText(_ key: Fixed32) -> String {
    switch nodes.presence(key) {
    case .up: "up"
    case .silent: "silent, \(nodes.silenceText(key))"
    case .checking, .unknown, nil: Age.text(since: activity[key].lastSeen)
    }
  }

  /// Whether an indexer has voted for the oldest open log entry.
  private func voteText(_ key: Fixed32) -> String {
    guard base.indexers.contains(key) else { return "" }
    guard case .votes = base.wait, let oldest = base.votes.max(by: { $0.votes.count < $1.votes.count }) else {
      return "none open"
    }
    return oldest.votes.contains(key) ? "given" : "missing"
  }

  func role(_ key: Fixed32, _ member: Member) -> String {
    if base.indexers.contains(key) { return member.isRemoved ? "indexer, removed" : "indexer" }
    if member.isRemoved { return base.info.pendingIndexers.contains(key) ? "withdrawn" : "removed" }
    return member.isIndexer ? "indexer, pending" : "writer, no vote"
  }
}
