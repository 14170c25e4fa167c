public import Protomux

/// One of the protocols that share a connection: RPC as server or client, replication, or another.
///
/// A part owns the channels it opened, and is told only of their events. Called on the connection's event loop only.
public protocol ConnectionPart: AnyObject {
  /// The peer opened a channel. A part that wants it opens its own end now, under the same key.
  ///
  /// - Returns: whether it did. A channel that no part wants is rejected.
  /// - Throws: the reason to close the connection.
  func answer(_ key: PairKey, on connection: Connection) throws(ProtomuxError) -> Bool

  /// Whether this part opened a channel and has not been told of its end yet.
  func owns(_ channel: MuxChannel) -> Bool

  /// Handles an event of a channel that this part owns.
  ///
  /// - Throws: the reason to close the connection.
  func handle(_ event: MuxEvent, on connection: Connection) throws(ProtomuxError)

  /// Called after all input of one read was handled. What is sent here still goes into the same write.
  func readCompleted(on connection: Connection)

  /// Called when the peer has taken output and ``Connection/isWritable`` is true again.
  func outputTaken(on connection: Connection)

  /// When ``expire(at:on:)`` must be called, in milliseconds of the connection's clock.
  var nextDeadline: UInt64? { get }

  /// Runs everything that is due at `now`.
  func expire(at now: UInt64, on connection: Connection)

  /// Whether the connection should stop reading for now.
  var isOverloaded: Bool { get }

  /// Whether one side owes the other an answer. A peer that waits for one has nothing to say, so silence does not end
  /// the connection meanwhile.
  var isAnswerOwed: Bool { get }

  /// Finishes what was begun and takes on nothing new. If ``isDrained`` turns true only later, the part calls
  /// ``Connection/partDrained()`` then.
  func drain(on connection: Connection)

  /// Whether everything that was begun is finished.
  var isDrained: Bool { get }

  /// Called once, after the connection was closed.
  func closed(_ reason: TransportError)
}

extension ConnectionPart {
  public func readCompleted(on connection: Connection) {}
  public func outputTaken(on connection: Connection) {}
  public var nextDeadline: UInt64? { nil }
  public func expire(at now: UInt64, on connection: Connection) {}
  public var isOverloaded: Bool { false }
  public var isAnswerOwed: Bool { false }
  public func drain(on connection: Connection) {}
  public var isDrained: Bool { true }
}
