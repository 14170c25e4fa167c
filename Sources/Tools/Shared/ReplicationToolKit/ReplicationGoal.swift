package import Hypercore
package import Replication
import ToolKit

/// A log to replicate, and what is still missing of it.
package struct ReplicationGoal {
  /// The name of the log, or its key when it has none.
  package let text: String
  package let log: Hypercore
  /// Whether the user named this log. Then it is a failure when no peer has it.
  package let isExplicit: Bool
  package let policy: DownloadPolicy
  /// Whether a server in a DHT announces the log when it takes it up.
  package var isAnnounced = false
  var part: Part?

  /// What the log is in a base that is kept as a whole.
  struct Part {
    let role: String
    let isFormer: Bool
    /// How long the other logs show it to be; nil if the copy is whole without it.
    let leastLength: UInt64?
  }

  var isNeeded: Bool { part.map { $0.leastLength != nil } ?? true }
  var title: String { (part.map { ($0.isFormer ? "former " : "") + $0.role + " " } ?? "") + text }

  package init(_ log: Hypercore, text: String, isExplicit: Bool, policy: DownloadPolicy) {
    self.log = log
    self.text = text
    self.isExplicit = isExplicit
    self.policy = policy
  }

  /// What is missing, as far as it is known; nil when everything requested is stored.
  package func shortfall(_ remote: RemoteLog) throws -> String? {
    let (length, remoteLength) = (log.length, remote.length)
    if isEmptied(remote) {
      return "a peer reports that the log was truncated to 0 blocks, but this cannot be verified until the log has "
        + "a new block; meanwhile, the \(counted(length, "old block stays", "old blocks stay")) in this store"
    }
    if remote.newestFork > log.fork, length > 0 {
      return
        "a peer announced that the log was truncated (fork \(remote.newestFork)) and now has "
        + "\(counted(remote.newestForkLength, "block")), but sent no proof"
    }
    if length == 0 && isExplicit && !log.isWritable && remote.newestFork == 0 && !remote.isKnown {
      return "no peer has the log, or is willing to share it"
    }
    if remoteLength > length {
      return "a peer has \(counted(remoteLength, "block")), but this store has \(length)"
    }
    if let least = part?.leastLength, least > length {
      return "this store has only \(counted(length, "block")) of this log, but the base needs at least \(least)"
    }
    let ranges: [Range<UInt64>]
    switch policy {
    case .none, .head: return nil
    case .everything: ranges = [0..<length]
    case .ranges(let wanted):
      // A range without an end asks only for existing blocks.
      if let range = wanted.first(where: { $0.lowerBound >= length && $0.upperBound < DownloadArgument.end }) {
        return "there is no block \(range.lowerBound): the log has \(counted(length, "block"))"
      }
      ranges = wanted.map { $0.clamped(to: 0..<length) }
    }
    guard let range = try ranges.first(where: { try !log.has($0) }) else { return nil }
    let missing = try log.firstMissingBlock(in: range)
    return "block \(missing) is missing"
  }

  /// Whether a peer has truncated the log to nothing. An empty log has no proof, so this store keeps its blocks.
  package func isEmptied(_ remote: RemoteLog) -> Bool { remote.hasEmptied(log) }
}

extension Hypercore {
  /// Call it for a range that is not complete.
  package func firstMissingBlock(in range: Range<UInt64>) throws -> UInt64 {
    if range.lowerBound == 0 { return try min(firstMissingBlock(), range.upperBound - 1) }
    // Bisect: the first half that is incomplete contains the first missing block.
    var range = range
    while range.count > 1 {
      let middle = range.lowerBound + UInt64(range.count) / 2
      range = try has(range.lowerBound..<middle) ? middle..<range.upperBound : range.lowerBound..<middle
    }
    return range.lowerBound
  }
}

package struct RemoteLog {
  /// The greatest length at our fork.
  package var length: UInt64 = 0
  /// The highest fork that a peer has reported.
  package var newestFork: UInt64 = 0
  /// The length of the log at that fork.
  package var newestForkLength: UInt64 = 0
  /// Whether a peer has the log, even if it is empty.
  package var isKnown = false
  /// The greatest length that a peer keeps from before a truncation.
  package var outdatedLength: UInt64 = 0

  /// Whether a peer has truncated our blocks to nothing.
  package func hasEmptied(_ log: Hypercore) -> Bool { newestForkLength == 0 && newestFork > log.fork && log.length > 0 }

  package mutating func note(_ status: CoreReplicationStatus) {
    // A peer may have reported its length and left since the last look.
    length = max(length, status.remoteLength, status.newestFork == status.fork ? status.newestForkLength : 0)
    (newestFork, newestForkLength) = (status.newestFork, status.newestForkLength)
    outdatedLength = status.outdatedLength
    isKnown = isKnown || length > 0 || status.peers.contains(where: \.hasManifest)
  }
}
