import Replication
import ToolKit

/// Notices whether a run gets on, and shows that on a terminal.
struct ReplicationProgress: ~Copyable {
  /// When a peer connected, or a log or a peer last changed.
  var lastChange: UInt64
  /// When the run last got something that it did not have. A peer that comes back again and again does not move it.
  var lastGain: UInt64
  private var mark: [UInt64] = []
  private var gains: [UInt64] = []
  private var line: Progress
  private let countsBytes: Bool
  private var count: UInt64 = 0

  /// After this time without a change, the line says what the run waits for.
  private static let stallMilliseconds: UInt64 = 1_000

  /// - Parameter byteCount: the size of a download; nil to show the number of blocks.
  init(byteCount: UInt64?, now: UInt64) {
    (lastChange, lastGain) = (now, now)
    countsBytes = byteCount != nil
    line = byteCount == nil ? Progress("replicated") : Progress("fetched", total: byteCount, unit: .bytes)
  }

  func isStalled(at now: UInt64) -> Bool { now >= lastGain + Self.stallMilliseconds }

  /// - Parameters:
  ///   - gains: numbers that change when the run gets on, and only then.
  ///   - remark: what the run waits for, if that is a connection.
  mutating func update(
    _ replicator: StoreReplicator, _ logs: [CoreReplicationStatus], gains: [UInt64], remark: @autoclosure () -> String?,
    at now: UInt64
  ) {
    if gains != self.gains { (self.gains, lastGain) = (gains, now) }
    var new = replicator.streams.map { UInt64($0.coreCount) }
    for log in logs {
      new += [log.length, log.contiguousLength, log.fork]
      for peer in log.peers { new += [peer.length, peer.contiguousLength, peer.blocksUploaded, peer.blocksDownloaded] }
    }
    if new != mark { (mark, lastChange) = (new, now) }

    let peerCount = replicator.streams.count
    if isStalled(at: now), let wait = remark() ?? logs.lazy.flatMap(\.waits).first?.description {
      line.remark = .stalled(wait)
    } else {
      line.remark = .running(counted(peerCount, "peer"))
    }
    let total = replicator.traffic.values.reduce(0) {
      $0 + (countsBytes ? $1.bytesDownloaded : $1.blocksDownloaded + $1.blocksUploaded)
    }
    line.advance(by: total - min(total, count))
    count = total
  }
}
