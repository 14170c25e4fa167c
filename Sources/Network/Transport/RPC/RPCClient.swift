public import ByteCoding
public import HypercoreCrypto
internal import Protomux
public import ProtomuxRPC
internal import Synchronization

/// Calls the methods of one server over one connection.
public final class RPCClient: Sendable {
  private let connection: Connection
  private let part: RPCClientPart

  private init(_ connection: Connection, _ part: RPCClientPart) {
    self.connection = connection
    self.part = part
  }

  /// Makes a client for a connection that other protocols use, too. To be called on the event loop while the
  /// connection's session is made.
  ///
  /// - Returns: the client, and the part to add to the session.
  public static func share(
    _ connection: Connection, serverKey: Fixed32, channelIdentifier: [UInt8]? = nil, capabilitySecret: Fixed32? = nil
  ) -> (RPCClient, any ConnectionPart) {
    let key = RPCChannel(identifier: channelIdentifier).key(at: serverKey)
    let part = RPCClientPart(connection, key: key, secret: capabilitySecret, ownsConnection: false)
    return (RPCClient(connection, part), part)
  }

  /// Connects to a server and proves both keys.
  ///
  /// - Parameters:
  ///   - serverKey: the only public key that this side accepts of the server.
  ///   - keyPair: proves who calls.
  ///   - channelIdentifier: the id of the RPC channel; the server's key when nil.
  ///   - capabilitySecret: the secret that the server requires; nil for none.
  ///   - onClose: called on the event loop after the connection was closed.
  /// - Throws: the reason why no connection was made.
  public static func connect(
    on loop: TransportLoop, to address: TransportAddress, serverKey: Fixed32, keyPair: KeyPair,
    settings: TransportSettings = TransportSettings(), channelIdentifier: [UInt8]? = nil,
    capabilitySecret: Fixed32? = nil, onClose: (@Sendable (TransportError) -> Void)? = nil
  ) async throws(TransportError) -> RPCClient {
    try await connect(
      on: loop, to: PeerAddress(publicKey: serverKey, address: address), keyPair: keyPair, settings: settings,
      channel: RPCChannel(identifier: channelIdentifier), secret: capabilitySecret, onClose: onClose)
  }

  /// Connects to a server and proves both keys, for a channel with any name.
  ///
  /// - Parameter onOpen: called on the event loop as soon as the server has proved its key. Calls that it makes leave with
  ///   the first bytes of the connection.
  package static func connect(
    on loop: TransportLoop, to server: PeerAddress, keyPair: KeyPair, settings: TransportSettings, channel: RPCChannel,
    secret: Fixed32? = nil, onOpen: @escaping @Sendable (RPCClient) -> Void = { _ in },
    onClose: (@Sendable (TransportError) -> Void)? = nil
  ) async throws(TransportError) -> RPCClient {
    let (address, serverKey) = (server.address, server.publicKey)
    let (connection, router) = try await Connector.connect(
      on: loop, to: address, serverKey: serverKey, keyPair: keyPair, settings: settings
    ) { _, connection in
      session(on: connection, key: channel.key(at: serverKey), secret: secret, onOpen: onOpen, onClose: onClose)
    }
    guard let part = router.parts.first as? RPCClientPart else { preconditionFailure("a router keeps its parts") }
    return RPCClient(connection, part)
  }

  /// Connects without a task, for which a short-lived process would start three more threads.
  ///
  /// - Parameter onEnd: called once, on the event loop, with the reason why there was no connection or why it ended.
  package static func dial(
    _ server: PeerAddress, on loop: TransportLoop, keyPair: KeyPair, settings: TransportSettings,
    channel: RPCChannel = RPCChannel(), onOpen: @escaping @Sendable (RPCClient) -> Void,
    onEnd: @escaping @Sendable (TransportError) -> Void
  ) {
    Connector.dial(
      server, on: loop, keyPair: keyPair, settings: settings,
      makeSession: { _, connection in
        session(on: connection, key: channel.key(at: server.publicKey), secret: nil, onOpen: onOpen, onClose: onEnd)
      }, onFailure: onEnd)
  }

  private static func session(
    on connection: Connection, key: PairKey, secret: Fixed32?, onOpen: (RPCClient) -> Void,
    onClose: (@Sendable (TransportError) -> Void)?
  ) -> ConnectionRouter {
    let part = RPCClientPart(connection, key: key, secret: secret, ownsConnection: true)
    part.onClose = onClose
    onOpen(RPCClient(connection, part))
    return ConnectionRouter([part])
  }

  /// The address of the server, also when it was found by its key.
  public var serverAddress: TransportAddress { connection.address }

  /// Nil unless the server has rejected the channel. Then the channels that it has opened by itself, if any.
  package var offersAfterRejection: [RPCChannel]? { part.rejection.withLock { $0 } }

  /// Calls a method and waits for its reply.
  ///
  /// - Throws: the server's error, `timeoutExceeded`, or `channelClosed`.
  public func call(
    _ method: String, _ value: [UInt8], timeoutMilliseconds: UInt64? = 10_000
  ) async throws(RPCError) -> [UInt8] {
    let result: Result<[UInt8], RPCError> = await withCheckedContinuation { continuation in
      call(method, value, timeoutMilliseconds: timeoutMilliseconds) { continuation.resume(returning: $0) }
    }
    return try result.get()
  }

  /// The same, until the task is cancelled. The server is then told not to begin the call.
  package func callUnlessCancelled(
    _ method: String, _ value: [UInt8], timeoutMilliseconds: UInt64 = 10_000
  ) async throws(RPCError) -> [UInt8] {
    guard !Task.isCancelled else { throw .cancelled }
    let (results, sink) = AsyncStream<Result<[UInt8], RPCError>>.makeStream()
    let call = SentCall()
    connection.execute { [part] connection in
      call.id = part.call(method, value, timeoutMilliseconds: timeoutMilliseconds, on: connection) { sink.yield($0) }
    }
    for await result in results { return try result.get() }
    connection.execute { [part] connection in if let id = call.id { part.cancel(id, on: connection) } }
    throw .cancelled
  }

  /// Belongs to the event loop.
  private final class SentCall: @unchecked Sendable { var id: UInt64? }

  /// Calls a method and passes the reply to `completion` on the event loop. `completion` may make further calls without
  /// a change of thread. Calls made together are sent in one write.
  public func call(
    _ method: String, _ value: [UInt8], timeoutMilliseconds: UInt64? = 10_000,
    completion: @escaping @Sendable (Result<[UInt8], RPCError>) -> Void
  ) {
    connection.execute { [part] connection in
      part.call(method, value, timeoutMilliseconds: timeoutMilliseconds, on: connection, completion)
    }
  }

  /// Calls one method with many values; `completion` gets the index of each call that finished.
  public func call(
    _ method: String, batch values: [[UInt8]], timeoutMilliseconds: UInt64? = 10_000,
    completion: @escaping @Sendable (Int, Result<[UInt8], RPCError>) -> Void
  ) {
    connection.execute { [part] connection in
      for (index, value) in values.enumerated() {
        part.call(method, value, timeoutMilliseconds: timeoutMilliseconds, on: connection) { result in
          completion(index, result)
        }
      }
    }
  }

  /// Calls a method without asking for a reply.
  public func notify(_ method: String, _ value: [UInt8]) {
    connection.execute { [part] connection in part.notify(method, value, on: connection) }
  }

  /// Closes the connection once all calls have finished.
  public func end() {
    connection.execute { [part] connection in part.end(on: connection) }
  }

  /// Closes the connection immediately; unfinished calls fail with `channelClosed`.
  public func close() {
    connection.execute { connection in connection.close() }
  }

  /// The same, and lets the server know at once, however many calls it has yet to read.
  package func abort() { connection.execute { connection in connection.abort() } }
}
