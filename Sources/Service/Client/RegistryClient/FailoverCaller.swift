import ProtomuxRPC
import RegistryCalls
import Synchronization
import Transport

/// Makes the calls of a ``RegistryClient`` with several servers, and retries them as ``RetryPolicy`` says.
///
/// It remembers which servers have stored its writes. After a failover, a bare `wait-signed` would succeed at a node
/// that has never seen them.
final class FailoverCaller: CallTarget, Sendable {
  /// The latest write that a server has stored.
  private final class StoredWrite: Sendable {
    /// A later status of that server. It names log positions, for whose signatures any node can wait.
    let status: [UInt8]?

    init(status: [UInt8]?) { self.status = status }
  }

  /// Longer than a node holds a poll for changes or a fresh read.
  static let attemptMilliseconds: UInt64 = 10_000

  let connections: ServerConnections
  private let schema: JSONCalls
  private let timeoutMilliseconds: UInt64
  /// The writes that are not known to be signed, by the index of their server.
  private let unsigned = Mutex<[Int: StoredWrite]>([:])
  /// The servers for which ``forgetSignedWrites(at:_:)`` is scheduled.
  private let confirming = Mutex<Set<Int>>([])

  init(_ connections: ServerConnections, schema: JSONCalls, timeoutMilliseconds: UInt64) {
    (self.connections, self.schema, self.timeoutMilliseconds) = (connections, schema, timeoutMilliseconds)
  }

  /// A caller on the same connections whose `wait-signed` covers only its own writes.
  func isolated() -> FailoverCaller {
    FailoverCaller(connections, schema: schema, timeoutMilliseconds: timeoutMilliseconds)
  }

  func answer(_ name: String, _ request: [UInt8]) async throws(RPCError) -> [UInt8] {
    let writes =
      Self.split(name).method == RegistryMethod.waitSigned && request.isEmpty ? unsigned.withLock { $0 } : [:]
    guard !writes.isEmpty else { return try await call(name, request) }
    for (server, write) in writes {
      var status = write.status
      if status == nil { status = try await call(NodeMethod.status.rawValue, [], onlyAt: server) }
      _ = try await call(name, status ?? [])
      unsigned.withLock { if $0[server] === write { $0[server] = nil } }
    }
    return []
  }

  private func call(_ name: String, _ request: [UInt8], onlyAt fixed: Int? = nil) async throws(RPCError) -> [UInt8] {
    let (start, count) = (TransportLoop.now, fixed == nil ? connections.servers.count : 1)
    var left: UInt64 { timeoutMilliseconds - min(timeoutMilliseconds, TransportLoop.now - start) }
    let (method, options) = Self.split(name)
    let repeatability = Repeatability(name, request, in: schema.definition)
    var rotation = ServerRotation(count: count, startingAt: fixed == nil ? connections.current : 0)
    var generator = SystemRandomNumberGenerator()
    // A later STOPPING must not hide that an earlier attempt may have been applied.
    var doubt: RPCError?
    while true {
      let server = fixed ?? rotation.current
      var (failure, reason) = (RetryPolicy.Failure.unreachable, RPCError.closed)
      if let client = try? await connections.connection(to: server) {
        let limit = max(1, repeatability == .never ? left : min(left, Self.attemptMilliseconds))
        do throws(RPCError) { return try await attempt(name, request, client, server, within: limit) } catch {
          (failure, reason) = (RetryPolicy.Failure(error), error)
          if !failure.isAnswer, error != .cancelled { connections.discard(client, of: server) }
        }
      }
      guard !Task.isCancelled else { throw .cancelled }
      guard !connections.isClosed else { throw reason }
      if failure.mayHaveBeenApplied, RegistryMethod.writes(method) { doubt = reason }
      let action = RetryPolicy.action(
        after: failure, repeatability, millisecondsLeft: left, hasUntriedServer: rotation.failureCount + 1 < count,
        waits: options.consistency == .settled || RegistryMethod.waits(method))
      if action != .done || failure == .noAnswer { connections.failOver(from: server) }
      if action != .done {
        rotation.failed(isFinal: false)
        try? await Task.sleep(for: .milliseconds(min(left, rotation.delayMilliseconds(using: &generator))))
      }
      guard action != .done, left > 0 else { throw failure.concernsOnlyServer ? doubt ?? reason : reason }
    }
  }

  private func attempt(
    _ name: String, _ request: [UInt8], _ client: RPCClient, _ server: Int, within limit: UInt64
  ) async throws(RPCError) -> [UInt8] {
    let (method, options) = Self.split(name)
    let writes = RegistryMethod.writes(method)
    let (reply, status): ([UInt8], [UInt8]?) =
      writes && options.consistency == .settled
      ? try await callWithStatus(name, request, client, within: limit)
      : (try await client.callUnlessCancelled(name, request, timeoutMilliseconds: limit), nil)
    // Tasks resume in any order, so of two statuses neither is known to cover both writes.
    if writes { unsigned.withLock { $0[server] = StoredWrite(status: $0[server] == nil ? status : nil) } }
    if writes, confirming.withLock({ $0.insert(server).inserted }) {
      Task { [weak self] in
        try? await Task.sleep(for: .seconds(1))
        await self?.forgetSignedWrites(at: server, client)
      }
    }
    return reply
  }

  /// Forgets a server's writes once they are signed, so that a later `wait-signed` does not depend on that server.
  private func forgetSignedWrites(at server: Int, _ client: RPCClient) async {
    _ = confirming.withLock { $0.remove(server) }
    guard !connections.isClosed, let write = unsigned.withLock({ $0[server] }),
      (try? await client.callUnlessCancelled(RegistryMethod.waitSigned, [], timeoutMilliseconds: timeoutMilliseconds))
        != nil
    else { return }
    unsigned.withLock { if $0[server] === write { $0[server] = nil } }
  }

  /// Sends `status` together with a write, so that a stopping node answers both before it closes the connection.
  ///
  /// - Returns: no status if it was answered before the write, and so does not cover it.
  private func callWithStatus(
    _ name: String, _ request: [UInt8], _ client: RPCClient, within limit: UInt64
  ) async throws(RPCError) -> ([UInt8], [UInt8]?) {
    let (results, sink) = AsyncStream<(isWrite: Bool, result: Result<[UInt8], RPCError>)>.makeStream()
    connections.loop.execute {
      client.call(name, request, timeoutMilliseconds: limit) { sink.yield((true, $0)) }
      client.call(NodeMethod.status.rawValue, [], timeoutMilliseconds: limit) { sink.yield((false, $0)) }
    }
    var replies = results.makeAsyncIterator()
    guard let first = await replies.next(), let second = await replies.next() else { throw .cancelled }
    return first.isWrite ? (try first.result.get(), try? second.result.get()) : (try second.result.get(), nil)
  }

  private static func split(_ name: String) -> (method: String, options: CallOptions) {
    var method = name
    let options = CallOptions(takenFrom: &method)
    return (method, options)
  }
}
