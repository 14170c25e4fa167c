import CompactEncoding
import Corestore
import RegistryNode

/// Decides which indexers count as up when the quorum is at stake: only those that are known to be up. The running
/// node measures this. If it cannot tell and the operator agrees, recent data from their logs counts as well.
struct Evidence {
  let nodes: KnownNodes
  /// When the store last received data from each log; nil when that does not count.
  var activity: WriterActivity?
  let localKey: Fixed32?

  func isUp(_ key: Fixed32) -> Bool {
    // Appending an operation here is this node's vote.
    if key == localKey { return true }
    return switch nodes.presence(key) {
    case .up: true
    case .checking, .silent: false
    case .unknown, nil: activity?[key].isUp ?? false
    }
  }

  func isMeasuredUp(_ key: Fixed32) -> Bool { nodes.presence(key) == .up }

  func isSilent(_ key: Fixed32) -> Bool { nodes.presence(key) == .silent }

  /// The state of a node that does not count as up, for people.
  func text(_ key: Fixed32) -> String {
    switch nodes.presence(key) {
    case .silent, .checking: "silent, \(nodes.silenceText(key))"
    case .up, .unknown, nil: activity.map { "seen \(Age.text(since: $0[key].lastSeen))" } ?? "not known to be up"
    }
  }
}
