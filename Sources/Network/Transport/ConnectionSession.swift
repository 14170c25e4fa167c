public import ByteCoding
public import Protomux

/// The other side of a connection, which has proved its key.
public struct Peer: Hashable, Sendable {
  /// Its static public key.
  public let publicKey: Fixed32
  /// The address it connects from, or the address this side connected to.
  public let address: TransportAddress
}

/// What runs over a connection once the peer has proved its key. Called on the connection's event loop only.
public protocol ConnectionSession: AnyObject {
  /// Handles an event of the muxer.
  ///
  /// - Throws: the reason to close the connection.
  func handle(_ event: MuxEvent, on connection: Connection) throws(ProtomuxError)

  /// Called after all input of one read was handled. What is sent here still goes into the same write.
  func readCompleted(on connection: Connection)

  /// Called when the peer has taken output and ``Connection/isWritable`` is true again. What is sent here is written at
  /// once.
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

  /// Finishes what was begun, takes on nothing new, then closes the connection.
  func drain(on connection: Connection)

  /// Called once, after the connection was closed.
  func closed(_ reason: TransportError)
}

extension ConnectionSession {
  public func readCompleted(on connection: Connection) {}
  public func outputTaken(on connection: Connection) {}
  public var nextDeadline: UInt64? { nil }
  public func expire(at now: UInt64, on connection: Connection) {}
  public var isOverloaded: Bool { false }
  public var isAnswerOwed: Bool { false }
  public func drain(on connection: Connection) { connection.close() }
}
