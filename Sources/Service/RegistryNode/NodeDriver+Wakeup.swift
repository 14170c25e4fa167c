import Autobase
import ByteCoding
import Replication

/// Announces writers with new entries, and listens for such announcements.
extension NodeDriver {
  /// Joins the wakeup topic of the base, whose secret is the base's key.
  func joinTopic() {
    let topic = WakeupTopic(secret: node.base.key)
    topic.onLookup = { [unowned self] peer, _ in announce(to: peer) }
    topic.onPeer = { [unowned self] peer, change in if change == .active { announce(to: peer) } }
    topic.onAnnounce = { [unowned self] _, hints in
      do {
        let known = try hints.filter { try isOfMember($0.key) }
        for hint in known where heard[hint.key] == nil || hint.length > heard[hint.key]?.length ?? 0 {
          heard[hint.key] = Autobase.Hint(key: hint.key, length: hint.length)
        }
        if !known.isEmpty { didStore() }
      } catch {
        note(RegistryFailure(error))
      }
    }
    replicator.add(topic)
    self.topic = topic
  }

  private func announce(to peer: WakeupPeer) {
    peer.announce(node.base.announcement.map { WakeupHint(key: $0.key, length: $0.length) })
  }

  /// Asks peers for the announcements that the base missed during a fast-forward.
  func lookUp() { if node.base.takeLookupRequest() { topic?.lookup() } }
}
