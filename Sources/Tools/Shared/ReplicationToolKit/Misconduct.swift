import ByteCoding
import Hypercore
import HypercoreCrypto
import Replication
import ToolKit

/// Finds logs with two signed histories, and peers that have sent invalid data.
struct Misconduct {
  /// Invalid data from a peer, and the time until which the peer may show that it has another history.
  private var suspicion: (text: String, end: UInt64)?
  private var toldFrozen: Set<Fixed32> = []
  private let invalidData = PeerWarnings(of: "peers with invalid data")

  /// How long a peer may take to prove its history.
  private static let probeMilliseconds: UInt64 = TimeScale.scaled(5_000)

  /// Whether a peer still has time for that.
  var isSuspected: Bool { suspicion != nil }

  /// What must end a run. Invalid data may also come from a peer with another history, so the peer is first asked to
  /// prove its own.
  mutating func problem(in logs: [CoreReplicationStatus], at now: UInt64) -> String? {
    for log in logs {
      if log.isFrozen {
        return "the log \(KeyIdentifier.encode(log.key)) is forked: its writer signed two conflicting histories"
      }
      for peer in log.peers {
        guard case .invalidData(let reason) = peer.pause else { continue }
        let text = "a peer sent invalid data for \(KeyIdentifier.encode(log.key)): \(reason)"
        guard peer.isProbed else { return text }
        suspicion = suspicion ?? (text, now + Self.probeMilliseconds)
      }
    }
    guard let (text, end) = suspicion else { return nil }
    let isOpen = logs.contains { $0.peers.contains(where: \.isProbed) }
    if isOpen && now < end { return nil }
    // A peer that closed the channel or took too long has not shown that it was a mistake.
    let isGone = logs.allSatisfy(\.peers.isEmpty)
    suspicion = nil
    return isOpen || isGone ? text : nil
  }

  /// Only warns, for a server that goes on with its other logs and peers.
  mutating func tell(of logs: [CoreReplicationStatus], _ goals: [ReplicationGoal]) {
    for log in logs {
      var name: String { goals.first { $0.log.key == log.key }?.text ?? KeyIdentifier.encode(log.key) }
      if log.isFrozen, toldFrozen.insert(log.key).inserted {
        Messages.warning(
          "the log \(name) accepts no more data (it is frozen), because its writer signed two "
            + "conflicting histories; peers may have a different history than this store")
      }
      if log.peers.contains(where: \.hasSentFalseHead) {
        invalidData.warn(
          "a peer sent invalid data for \(name): the data does not carry a valid signature of the log's writer")
      }
      for case .invalidData(let reason)? in log.peers.map(\.pause) {
        invalidData.warn("a peer sent invalid data for \(name): \(reason)")
      }
    }
  }
}
