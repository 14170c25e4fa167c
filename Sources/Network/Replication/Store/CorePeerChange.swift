/// What happened to a log on a connection.
public enum CorePeerChange: Hashable, Sendable {
  /// The other side has the log, and proved that it knows the key.
  case opened
  /// The other side does not have the log, or does not share it with this side.
  case rejected
  /// The channel was closed. The other side was known to have all blocks below `contiguousLength`.
  case closed(contiguousLength: UInt64)
}
