package import ByteCoding
import Corestore
import HypercoreCrypto
package import JSON

/// The results of scrubbing, in which a node rereads its logs and views to find damage.
package struct ScrubReport: Sendable, Equatable {
  /// Blocks that were damaged, and that no peer has sent again yet.
  package struct Loss: Sendable, Equatable {
    package let log: Fixed32
    /// The damaged blocks; empty if the log's head is damaged, which the node cannot repair.
    package let blocks: Range<UInt64>
    /// When the damage was found, in milliseconds since 1970.
    package let time: UInt64
    /// Where the log's history started when the damage was found. A later compaction shows whether the blocks are still
    /// needed.
    package let cut: UInt64

    package init(_ log: Fixed32, blocks: Range<UInt64>, time: UInt64, cut: UInt64) {
      (self.log, self.blocks, self.time, self.cut) = (log, blocks, time, cut)
    }
  }

  /// How long a loss goes unreported. Peers that are up resend a block within this time.
  private static let graceMilliseconds: UInt64 = 10_000

  /// When the last scrub ended, in milliseconds since 1970; nil before the first.
  package var time: UInt64?
  /// The total length of the logs that the last scrub read.
  package var blockCount: UInt64 = 0
  /// The number of damaged blocks and hashes that all scrubs, and readers, have found.
  package var damageCount: UInt64 = 0
  package var losses: [Loss] = []

  package init() {}

  package var lostCount: Int { losses.reduce(0) { $0 + max(1, $1.blocks.count) } }

  package var wanted: [Fixed32: [Range<UInt64>]] {
    Dictionary(grouping: losses.filter { !$0.blocks.isEmpty }, by: \.log).mapValues { $0.map(\.blocks) }
  }

  func waits(_ name: (Fixed32) -> String) -> [NodeWait] {
    guard let loss = losses.first(where: { $0.time + Self.graceMilliseconds <= SystemClock.milliseconds() }) else {
      return []
    }
    let text =
      loss.blocks.isEmpty
      ? "a repair of \(name(loss.log)), whose head (the record of its length and "
        + "signature) is damaged: replace the node, or restore a backup"
      : "a peer to send block \(loss.blocks.lowerBound) of \(name(loss.log)), which is "
        + "damaged at this node. If no peer has the block, restore a backup. If the block holds "
        + "only history, you can run `registry-admin compact` instead"
    return [NodeWait(.damaged, text, from: [loss.log])]
  }

  package var json: JSON {
    func number(_ value: UInt64) -> JSON { .integer(Int64(clamping: value)) }
    let lost = losses.map { loss -> JSON in
      [
        "log": .string(KeyIdentifier.encode(loss.log)), "start": number(loss.blocks.lowerBound),
        "end": number(loss.blocks.upperBound), "time": number(loss.time), "historyStart": number(loss.cut),
      ]
    }
    return [
      "time": time.map(number) ?? .null, "blocks": number(blockCount), "damaged": number(damageCount),
      "lost": .array(lost),
    ]
  }

  package init(_ json: JSON) {
    time = json["time"]?.unsigned
    (blockCount, damageCount) = (json["blocks"]?.unsigned ?? 0, json["damaged"]?.unsigned ?? 0)
    losses = (json["lost"]?.array ?? []).compactMap { item in
      guard let log = Fixed32(item["log"]), let start = item["start"]?.unsigned, let end = item["end"]?.unsigned,
        start <= end
      else { return nil }
      return Loss(log, blocks: start..<end, time: item["time"]?.unsigned ?? 0, cut: item["historyStart"]?.unsigned ?? 0)
    }
  }
}
