import Replication

/// Finds the peers that have rejected every log that was offered to them, as the nodes of another registry do.
///
/// Rejected logs are offered again now and then, so the open channels alone do not tell.
struct ForeignPeers {
  /// Whether each connection's peer is foreign; no entry until it has opened one log or rejected all.
  private var isForeign: [ObjectIdentifier: Bool] = [:]

  mutating func opened(on stream: ReplicationStream) { isForeign[ObjectIdentifier(stream)] = false }

  /// - Returns: whether the peer has turned out to be foreign just now.
  mutating func rejected(on stream: ReplicationStream) -> Bool {
    let id = ObjectIdentifier(stream)
    guard !stream.isClosed, stream.coreCount == 0, isForeign[id] == nil else { return false }
    isForeign[id] = true
    return true
  }

  /// Call this when a connection begins or ends.
  mutating func forget(_ stream: ReplicationStream) { isForeign[ObjectIdentifier(stream)] = nil }

  func contains(_ stream: ReplicationStream) -> Bool { isForeign[ObjectIdentifier(stream)] == true }
}
