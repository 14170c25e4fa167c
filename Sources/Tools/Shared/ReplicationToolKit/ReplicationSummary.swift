import ArgumentParser
import Hypercore
import JSON
import Replication
package import ToolKit

/// The results of a run of `hc-log replicate`, log by log.
package struct ReplicationSummary {
  private struct Line {
    let goal: ReplicationGoal
    let traffic: LogTraffic
    let shortfall: String?
    let outdatedLength: UInt64
  }

  private let lines: [Line]

  package init(_ job: ReplicationJob) throws {
    lines = try job.goals.filter { $0.isNeeded || $0.log.length > 0 }.map { goal in
      Line(
        goal: goal, traffic: job.finalTraffic[goal.log.discoveryKey] ?? LogTraffic(),
        // Without a peer, it is unknown whether others have more.
        shortfall: job.connectionCount == 0 ? "no peer connected" : try goal.shortfall(job.remote(goal)),
        outdatedLength: job.remote(goal).outdatedLength)
    }
  }

  /// What the first incomplete log lacks; nil when all logs are complete.
  package var shortfall: String? {
    lines.first { $0.shortfall != nil && $0.goal.isNeeded }.map {
      "\($0.goal.title) is not complete: \($0.shortfall ?? "")"
    }
  }

  /// Warns of logs that are empty in this store while peers keep their old blocks.
  package func warn() {
    for line in lines where line.goal.log.length == 0 && line.outdatedLength > 0 {
      Messages.warning(
        "\(line.goal.text) was truncated to 0 blocks in this store, but a peer still has the old blocks "
          + "(length \(line.outdatedLength)); peers accept the truncation only after the log gets a new block")
      Messages.hint("append a block and replicate again: then peers drop their old blocks")
    }
  }

  package func write(_ options: OutputOptions, write: (String) throws -> Void) throws {
    for line in lines {
      let (log, traffic) = (line.goal.log, line.traffic)
      guard options.json else {
        let state = line.shortfall.map { "incomplete: \($0)" } ?? "complete"
        try write(
          "\(SafeText.line(line.goal.title)): \(counted(log.length, "block")), "
            + "\(traffic.blocksDownloaded) received, \(traffic.blocksUploaded) sent, "
            + state)
        continue
      }
      var object = JSONObject()
      object["key"] = .string(options.text(log.key))
      object["name"] = .string(line.goal.text)
      if let part = line.goal.part { (object["role"], object["former"]) = (.string(part.role), .bool(part.isFormer)) }
      object["length"] = .integer(Int64(log.length))
      object["contiguousLength"] = .integer(Int64(log.contiguousLength))
      object["fork"] = .integer(Int64(log.fork))
      object["received"] = .integer(Int64(traffic.blocksDownloaded))
      object["receivedBytes"] = .integer(Int64(traffic.bytesDownloaded))
      object["sent"] = .integer(Int64(traffic.blocksUploaded))
      object["sentBytes"] = .integer(Int64(traffic.bytesUploaded))
      object["complete"] = .bool(line.shortfall == nil)
      if let shortfall = line.shortfall { object["missing"] = .string(shortfall) }
      var bytes: [UInt8] = []
      JSON.object(object).write(to: &bytes)
      try write(String(decoding: bytes, as: UTF8.self))
    }
  }
}

extension ReplicationJob {
  /// Throws what kept the run from being complete.
  package func throwFailure(_ summary: ReplicationSummary, isLive: Bool) throws {
    switch end {
    case .failed(let error): throw error
    case .bad(let text):
      throw ToolError(
        .integrity, text,
        hint: "\(here: "hc-log verify") checks the stored blocks; ask the log's owner which copy is right")
    case .timedOut(let text):
      throw ToolError(.temporary, "gave up: \(text)", hint: "raise --timeout; received blocks are kept")
    case .lost(let reason):
      throw ToolError(
        .temporary, "the connection ended early: \(reason)", hint: "run the command again; received blocks are kept")
    case nil where !isLive:
      throw ExitCode(128 + (Signals.termination ?? 0))
    case nil, .done:
      guard !isLive else { return }
      if let base { try throwFailure(of: base, summary) }
      if let shortfall = summary.shortfall { throw ToolError(.negative, shortfall) }
    }
  }

  private func throwFailure(of base: WholeBase, _ summary: ReplicationSummary) throws {
    let parts = goals.filter { $0.part != nil }
    guard parts.contains(where: { remote($0).isKnown }) else {
      throw ToolError(
        .negative, "no peer has the base, or is willing to share it",
        hint: "check the base key; if the database is private, use --identity with a caller key that its nodes know")
    }
    if parts.allSatisfy({ $0.log.length == 0 }) {
      throw ToolError(
        .negative, "there is nothing to copy: the peers have no log entries of the base",
        hint: "a new base has no log entries until its first write")
    }
    if let shortfall = summary.shortfall {
      throw ToolError(
        .negative, shortfall,
        hints: [
          "these peers do not have the missing blocks; add another --connect to ask another member",
          "if all members have compacted their history, the early blocks no "
            + "longer exist; you can still read the current records",
        ])
    }
    if base.hasUnreadableLogs {
      throw ToolError(
        .incompatible,
        "the copy of the base may be incomplete, because some blocks that may refer to further logs cannot be read")
    }
  }
}
