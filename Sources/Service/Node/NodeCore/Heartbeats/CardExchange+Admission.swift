package import ByteCoding

/// What the peers have said about privacy, and about whether they admit this node.
extension CardExchange {
  /// The server keys of the private peers that do not admit this node.
  package var closedDoors: [Fixed32] { peers.filter { $0.standing == .barred }.compactMap(\.remotePublicKey).sorted() }

  /// What the peers that do not admit this node have told it, by their server keys.
  package var rejections: [Fixed32: Rejection] {
    peers.reduce(into: [:]) { all, peer in
      if let server = peer.remotePublicKey, let rejection = peer.rejection { all[server] = rejection }
    }
  }

  /// The server keys of the peers that admit this node, and that it admits.
  package var admitters: [Fixed32] {
    peers.filter { $0.hasAdmitted && $0.standing == .equal }.compactMap(\.remotePublicKey)
  }

  /// Whether a member refuses to admit this node, and no other peer has admitted it.
  /// A member that was down while this node joined does not count, so that this node goes on accepting writes.
  package var isShutOut: Bool {
    guard !closedDoors.isEmpty, admitters.isEmpty else { return false }
    let unaware = isMember ? rejections.filter(\.value.deniesRemoval) : [:]
    let doors = closedDoors.filter { unaware[$0] == nil }
    return members().contains { table[$0].map { doors.contains($0.card.server) } == true }
  }

  /// Whether an admitted peer knows the setting, and says in its card that the database is public.
  package var hearsOfPublicDatabase: Bool {
    peers.contains { peer in
      guard peer.standing == .equal, peer.hasSentCards, !peer.isPrivacyUnknown else { return false }
      // A node that has got a new log keeps its server key, so several cards may name that key.
      let own = table.entries.values.filter { $0.card.server == peer.remotePublicKey && $0.heardTime != nil }
      return own.compactMap(\.card.contact?.privacy).max()?.isPrivate == false
    }
  }
}
