/// The length and fork of a log as announced by a peer.
struct RemoteHead {
  /// Number of closed peers whose heads are remembered.
  static let formerLimit = 16

  var fork: UInt64
  var length: UInt64
}

extension CorePeer {
  /// The peer's last announced head; nil before its first sync message.
  var remoteHead: RemoteHead? { hasSynced ? RemoteHead(fork: remote.fork, length: remote.length) : nil }
}

extension CoreReplicator {
  /// The heads of all peers, including those that left recently.
  var remoteHeads: [RemoteHead] { formerHeads + peers.compactMap(\.remoteHead) }
}
