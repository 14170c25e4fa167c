/// A connection whose peer has proved its key, as a ``Swarm`` sees it.
package protocol SwarmConnection: AnyObject {
  /// Why a connection, or an attempt to make one, has ended.
  associatedtype Failure

  /// Whether this node has dialled.
  var isOutgoing: Bool { get }
  /// Whether the peer has sent a message, which shows that it has taken the connection.
  var isUsed: Bool { get }
  /// Whether the peer has not confirmed everything that was sent. Always false where the system notices a lost peer.
  var isUnanswered: Bool { get }
  /// Whether the peer has missed its keep-alives.
  var isSilent: Bool { get }
  /// The time since the last byte from the peer.
  var silenceMilliseconds: UInt64 { get }

  /// Sends an empty message, so that the connection ends soon if the peer has forgotten it.
  func probe()
  /// Closes the connection at once, since another one with the same peer stays. It may call the swarm, and does
  /// nothing when the connection has ended.
  func closeAsDuplicate()
}
