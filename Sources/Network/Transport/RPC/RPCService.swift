package import ByteCoding
internal import Protomux
public import ProtomuxRPC

/// Answers calls. Called on the server's event loop, which is blocked meanwhile.
public protocol RPCService: AnyObject, Sendable {
  /// Answers the calls that arrived on all connections since the last batch, in order of arrival per connection.
  ///
  /// The replies are written after this returns. A service that makes the batch durable here therefore does so before
  /// any caller learns of the result.
  ///
  /// - Returns: one outcome for each call; the outcomes of events are ignored.
  func respond(to calls: [RPCCall]) -> [RPCOutcome]
}

/// The outcome of a call.
public enum RPCOutcome: Sendable {
  /// A reply with this value.
  case value([UInt8])
  /// An error that is sent to the caller.
  case failure(RPCError)
  /// The service will answer later, with ``RPCCall/reply(_:)``.
  case deferred
}

/// A call and its caller.
public struct RPCCall: Sendable {
  /// The caller.
  public let peer: Peer
  /// The method and its value.
  public let request: RPCRequest

  /// Whether nobody waits for the answer any more: the caller has gone, or has said that it gave up. It may have
  /// repeated the call elsewhere, and made newer ones. False for an event, for which nobody ever waits. From any thread.
  package var isAbandoned: Bool { !request.isEvent && part.isAbandoned(request.id, on: channel) }

  /// What the service has done so far. It stays with a call that is postponed.
  package var progress: (any AnyObject & Sendable)?

  /// Whether an ``RPCRelay`` has passed it on.
  package var isRelayed: Bool { part.isRelayed }
  /// The same for all calls of one connection. Read it on the event loop.
  package var connectionID: Fixed32 { Fixed32(Array(part.connection.handshakeHash.prefix(32))) ?? peer.publicKey }

  let part: RPCServerPart
  let channel: MuxChannel

  /// Asks the service again after the caller has read earlier replies, instead of ``reply(_:)``. So a service with large
  /// replies makes a few of them at a time, however many calls arrive at once. Call it on the event loop, for a call
  /// whose outcome is `deferred`.
  public func postpone() { part.postpone(self) }

  /// Answers a call whose outcome was `deferred`. From any thread, once per call.
  public func reply(_ result: Result<[UInt8], RPCError>) {
    guard !request.isEvent else { return }
    part.connection.execute { [self] connection in
      part.respondLater(to: request.id, on: channel, result)
      connection.setNeedsFlush()
    }
  }
}
