internal import Hypercore

/// A log that takes part in the replication of a store.
final class AttachedCore {
  let replicator: CoreReplicator
  /// Whether the log is in use here. It is then offered on every connection, and kept open.
  var isActive = false
  /// Whether the replicator opened the session itself, and so has to close it.
  var ownsSession: Bool
  /// Whether the log is in the list of logs to flush.
  var isTouched = false
  /// Number of checks since the log was last needed.
  var idleCheckCount = 0
  /// The state of the log that peers were last told.
  var seen: State

  /// The parts of a log's state that can change without its replicator.
  struct State: Equatable {
    let length: UInt64
    let fork: UInt64
    let contiguousLength: UInt64
    let hasManifest: Bool

    init(_ log: Hypercore) {
      length = log.length
      fork = log.fork
      contiguousLength = log.contiguousLength
      hasManifest = log.manifest != nil
    }
  }

  init(_ replicator: CoreReplicator, ownsSession: Bool) {
    self.replicator = replicator
    self.ownsSession = ownsSession
    seen = State(replicator.log)
  }

  var log: Hypercore { replicator.log }

  /// Whether data has arrived that can be stored in a transaction with others. Only replication changes such a log.
  var hasArrivals: Bool {
    !replicator.gathered.isEmpty && replicator.downloadPolicy.followsEnd && log.keyPair == nil
  }

  /// Whether the log is neither in use nor open at any peer.
  var isIdle: Bool { !isActive && replicator.peers.isEmpty && replicator.frozen.peers.isEmpty }
}
