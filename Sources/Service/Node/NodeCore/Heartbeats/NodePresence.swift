/// Whether a node is up, as far as another node can tell from what it heard and from its own clock.
public enum NodePresence: String, Sendable, Hashable {
  case up
  /// The node may be up. Within seconds it is either heard of or counts as silent.
  case checking
  /// The node has sent cards before, but none for a while.
  case silent
  /// The node has never sent a card: its program does not send any, or it has never run.
  case unknown
}
