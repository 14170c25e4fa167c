import ByteCoding
import Glibc
package import HypercoreCrypto
package import ProtomuxRPC
package import RegistryCalls
package import Replication
import Synchronization
package import Transport

/// The blocking client of the tools and the hub. It calls one of several nodes, and fails over as ``RetryPolicy`` says,
/// with one attempt at each. Several threads may use it at once.
package final class NodeClient: @unchecked Sendable {
  /// A node has answered a call with an error.
  package struct Refusal: Error {
    /// Nil for the node of the caller's own store.
    package let server: PeerAddress?
    package let caller: KeyPair
    package let method: String
    package let error: RPCError

    package init(server: PeerAddress?, caller: KeyPair, method: String, error: RPCError) {
      (self.server, self.caller, self.method, self.error) = (server, caller, method, error)
    }

    package var code: FailureCode? { FailureCode(error.cause?.code ?? error.code?.rawValue) }
    /// The node's message.
    package var reason: String { error.cause?.message ?? error.message }

    /// Whether a caller that waits for the cluster until `deadline` should make the call again.
    package func allowsRetry(until deadline: UInt64) -> Bool {
      let left = deadline - min(deadline, TransportLoop.now)
      return RetryPolicy.action(after: .init(error), .ifUnanswered, millisecondsLeft: left, waits: true) == .retry
    }
  }

  package enum NoAnswer: Error {
    case unreachable(TransportError)
    /// The call may have been carried out, unless the error is `rejected`. The server is nil for the node of the
    /// caller's own store.
    case silent(PeerAddress?, RPCError)

    /// A wrong key is reported last among the failures of several nodes, since the others may answer later.
    package var isWrongKey: Bool {
      if case .unreachable(.secureStream(.unexpectedRemoteKey)) = self { true } else { false }
    }
  }

  package let servers: [PeerAddress]
  package let connections: ConnectionPool

  private let socket: AnyObject?
  private let persists: Bool
  private let onFailover: (NoAnswer) -> Void
  /// The index of the server that gets new calls.
  private let current = Mutex(0)
  // Accessed only on the event loop.
  private var last: (line: NodeConnection?, count: Int) = (nil, 0)
  private var served: StoreReplicator?

  /// - Parameters:
  ///   - socket: keeps the address of the node of the caller's own store valid.
  ///   - persists: whether to repeat a dial of the only server that only timed out.
  ///   - onFailover: hears why one of several servers is left.
  package init(
    _ servers: [PeerAddress], over connections: ConnectionPool, socket: AnyObject? = nil, persists: Bool = true,
    onFailover: @escaping (NoAnswer) -> Void = { _ in }
  ) {
    (self.servers, self.connections, self.socket, self.onFailover) = (servers, connections, socket, onFailover)
    self.persists = persists && servers.count == 1
  }

  package var server: PeerAddress { servers[current.withLock { $0 }] }
  package var timeoutMilliseconds: UInt64 { connections.timeoutMilliseconds }
  package var isOfStore: Bool { socket != nil }
  package var place: String { Self.place(of: isOfStore ? nil : server) }

  /// A node, for messages.
  package static func place(of server: PeerAddress?) -> String { server?.place ?? "the node of this store" }

  /// Increases when a call takes another connection, whose node may not have heard of the earlier calls.
  package var connectionCount: Int { connections.perform { [self] in last.count } }

  /// Offers the logs of a store to each node that is called from now on. The store then belongs to the event loop.
  package func serve(_ store: StoreReplicator) { connections.perform { [self] in served = store } }

  /// Makes the next server the current one.
  package func failOver() { failOver(from: current.withLock { $0 }) }

  /// Calls that fail together at one server advance the current server only once.
  private func failOver(from index: Int) { current.withLock { if $0 == index { $0 = (index + 1) % servers.count } } }

  /// Makes a call, which must be safe to repeat after a lost answer.
  ///
  /// - Throws: ``Refusal``, or ``NoAnswer`` when no node answers.
  package func call(_ method: String, _ request: [UInt8] = []) throws -> [UInt8] { try begin(method, request)() }

  /// Sends a repeatable call, and returns a function that waits for its reply. Calls in between share its round trip.
  package func begin(_ method: String, _ request: [UInt8] = []) -> () throws -> [UInt8] {
    let asked = current.withLock { $0 }
    let first = send(method, request, to: servers[asked], within: timeoutMilliseconds)
    return { [self] in
      let start = current.withLock { $0 }
      return try finish(method, request, startingAt: start, asked == start ? first : nil)
    }
  }

  private typealias Attempt = (line: NodeConnection, result: () -> Result<[UInt8], RPCError>?)

  private func finish(_ method: String, _ request: [UInt8], startingAt start: Int, _ first: Attempt?) throws -> [UInt8]
  {
    var (problems, refusals, first): ([NoAnswer], [Refusal], Attempt?) = ([], [], first)
    func reported(_ refusal: Refusal) -> Refusal {
      guard RegistryMethod.writes(method),
        problems.contains(where: { if case .silent(_, let error) = $0 { error != .rejected } else { false } })
      else { return refusal }
      let error = RetryPolicy.notingUnansweredAttempt(refusal.error)
      return Refusal(server: refusal.server, caller: refusal.caller, method: method, error: error)
    }
    for index in servers.indices.map({ (start + $0) % servers.count }) {
      let (line, result) = first.take() ?? send(method, request, to: servers[index], within: timeoutMilliseconds)
      do { return try connections.wait(for: result).get() } catch {
        let (named, failure) = (isOfStore ? nil : servers[index], RetryPolicy.Failure(error))
        let refusal = Refusal(server: named, caller: connections.keyPair, method: method, error: error)
        // Each server gets the whole time limit, and this loop ends after the last one.
        let action = RetryPolicy.action(
          after: failure, Repeatability(method, request) == .always ? .always : .ifUnanswered, millisecondsLeft: .max,
          hasUntriedServer: true)
        guard action == .nextServer else { throw reported(refusal) }
        failOver(from: index)
        guard !failure.isAnswer else {
          refusals.append(refusal)
          continue
        }
        let problem: NoAnswer = connections.perform {
          if case .unreachable(let reason) = line.state { return .unreachable(reason) }
          line.close()
          return .silent(named, error)
        }
        problems.append(problem)
        if servers.count > 1 { onFailover(problem) }
      }
    }
    // STOPPING says nothing about the cluster, and would hide that a silent node may have applied the call.
    if let refusal = refusals.first(where: { $0.code != .stopping }) { throw reported(refusal) }
    if let problem = problems.first(where: { !$0.isWrongKey }) { throw problem }
    throw refusals.first ?? problems[0]
  }

  private func send(
    _ method: String, _ request: [UInt8], to server: PeerAddress, within milliseconds: UInt64
  ) -> Attempt {
    connections.perform { [self] in
      let line = connections.line(to: server, persists: persists)
      line.whenDialled { [self] in
        guard !line.isOver else { return }
        if last.line !== line { last = (line, last.count + 1) }
        if let served { line.replicate(served) }
      }
      return (line, line.call(method, request, timeoutMilliseconds: milliseconds))
    }
  }

  package func status() throws -> Status { try Status(decoding: call(NodeMethod.status.rawValue)) }

  /// The status after a fresh read: the node's signed state has all that was signed before this call.
  package func freshStatus() throws -> Status {
    try Status(decoding: call(CallOptions(.fresh).method(NodeMethod.status.rawValue)))
  }

  /// Returns when the node says that all it has is signed, when it cannot say so, or when the time is over.
  package func awaitSignatures(within milliseconds: UInt64) {
    _ = connections.wait(for: send(RegistryMethod.waitSigned, [], to: server, within: milliseconds).result)
  }

  /// Limits the rate of a polling loop whose last request was sent at `start`. A node holds a long poll until
  /// something changes, but answers at once if it holds too many.
  package static func pause(since start: UInt64, milliseconds: UInt64 = 5) {
    usleep(1_000 * UInt32(milliseconds - min(milliseconds, TransportLoop.now - start)))
  }
}
