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
    guard !writes.isEmpty else { return try await marked(name, request).reply.reply }
    for (server, write) in writes {
      var status = write.status
      if status == nil { status = try await failingOver(NodeMethod.status.rawValue, [], onlyAt: server).reply.reply }
      _ = try await marked(name, status ?? [])
      unsigned.withLock { if $0[server] === write { $0[server] = nil } }
    }
    return []
  }

  func marked(_ name: String, _ request: [UInt8]) async throws(RPCError) -> NegotiatedReply {
    try await failingOver(name, request)
  }

  private func failingOver(
    _ name: String, _ request: [UInt8], onlyAt fixed: Int? = nil
  ) async throws(RPCError) -> NegotiatedReply {
    let (start, count) = (TransportLoop.now, fixed == nil ? connections.servers.count : 1)
    var left: UInt64 { timeoutMilliseconds - min(timeoutMilliseconds, TransportLoop.now - start) }
    var (method, options) = Self.split(name)
    var repeatability = Repeatability(name, request, in: schema.definition)
    // A late first attempt could undo a later write, so such a caller repeats a write only under an id.
    let isCareful =
      count > 1 && RegistryMethod.writes(method) && [.current, .settled].contains(options.consistency)
      && NodeMethod(rawValue: method).map { $0 == .write } != false
    if isCareful || options.consistency == .current, repeatability == .ifUnanswered { repeatability = .never }
    var (needsTerms, hasOwnID) = (isCareful && !options.countsOnce, false)
    var rotation = ServerRotation(count: count, startingAt: fixed == nil ? connections.current : 0)
    var search = MajoritySearch<Int>(serverCount: count)
    var generator = SystemRandomNumberGenerator()
    // A later STOPPING must not hide that an earlier attempt may have been applied.
    var doubt: RPCError?
    while true {
      let server = fixed ?? rotation.current
      var (failure, reason) = (RetryPolicy.Failure.unreachable, RPCError.closed)
      if let client = try? await connections.connection(to: server) {
        var hasSent = false
        do throws(RPCError) {
          if isCareful {
            let terms = try await terms(of: client, within: max(1, min(left, Self.attemptMilliseconds)))
            guard terms.standing == .final || search.settles(for: server) else { throw .lacksMajority }
            if exchange(&needsTerms, with: false), WriteTerms(terms.reply).allowsIDs {
              let series = (0..<WriteID.seriesSize).map { _ in UInt8.random(in: 0...255) }
              (options.id, repeatability, hasOwnID) = (WriteID(series: series, number: 0), .always, true)
            }
          }
          hasSent = true
          let limit = max(1, repeatability == .never ? left : min(left, Self.attemptMilliseconds))
          let answer = try await attempt(options.method(method), request, client, server, within: limit)
          if RegistryMethod.writes(method) || answer.reply.standing == .final || search.settles(for: server) {
            return answer
          }
          throw .lacksMajority
        } catch {
          // A command of `rpc-serve --exec` takes no id.
          if hasOwnID, error.code == .unknownMethod {
            (options.id, repeatability, hasOwnID) = (nil, .never, false)
            continue
          }
          (failure, reason) = (RetryPolicy.Failure(error), error)
          if !failure.isAnswer, error != .cancelled { connections.discard(client, of: server) }
          if error == .lacksMajority || !hasSent && !failure.isAnswer { failure = .unreachable }
        }
      }
      search.noteTried(server)
      guard !Task.isCancelled else { throw .cancelled }
      guard !connections.isClosed else { throw reason }
      if failure.mayHaveBeenApplied, RegistryMethod.writes(method) { doubt = reason }
      let action = RetryPolicy.action(
        after: failure, repeatability, millisecondsLeft: left, hasUntriedServer: rotation.failureCount + 1 < count,
        waits: options.consistency == .settled || RegistryMethod.waits(method) && options.consistency != .current)
      if action != .done || failure == .noAnswer { connections.failOver(from: server) }
      if action != .done {
        rotation.failed(isFinal: false)
        try? await Task.sleep(for: .milliseconds(min(left, rotation.delayMilliseconds(using: &generator))))
      }
      guard action != .done, left > 0 else { throw failure.concernsOnlyServer ? doubt ?? reason : reason }
    }
  }

  /// The server's ``WriteTerms``. A server that refuses the question, such as one in JavaScript, gets the write without an id.
  private func terms(of client: RPCClient, within limit: UInt64) async throws(RPCError) -> MarkedReply {
    do {
      return try await NegotiatedReply(CallOptions(.current).method(NodeMethod.writeTerms.rawValue)) {
        (name) throws(RPCError) in
        try await client.callUnlessCancelled(name, [], timeoutMilliseconds: limit)
      }.reply
    } catch {
      guard error.kind != .unavailable, error != .cancelled else { throw error }
      return MarkedReply(.final, [])
    }
  }

  private func attempt(
    _ name: String, _ request: [UInt8], _ client: RPCClient, _ server: Int, within limit: UInt64
  ) async throws(RPCError) -> NegotiatedReply {
    let (method, options) = Self.split(name)
    let writes = RegistryMethod.writes(method)
    var status: [UInt8]?
    let answer = try await NegotiatedReply(name) { (name) throws(RPCError) in
      guard writes, Self.split(name).options.consistency == .settled else {
        return try await client.callUnlessCancelled(name, request, timeoutMilliseconds: limit)
      }
      let both = try await callWithStatus(name, request, client, within: limit)
      status = both.1
      return both.0
    }
    // The caller of a write with a ticket learns the outcome by that ticket.
    let isUnknownToOthers = answer.reply.standing == .unconfirmed || answer.standsIn || options.consistency != .current
    guard writes, isUnknownToOthers else { return answer }
    // Tasks resume in any order, so of two statuses neither is known to cover both writes.
    unsigned.withLock { $0[server] = StoredWrite(status: $0[server] == nil ? status : nil) }
    if confirming.withLock({ $0.insert(server).inserted }) {
      Task { [weak self] in
        try? await Task.sleep(for: .seconds(1))
        await self?.forgetSignedWrites(at: server, client)
      }
    }
    return answer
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
