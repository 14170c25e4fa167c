import ByteCoding
import JSON
import ProtomuxRPC
import RegistryNode
import ToolKit
import Transport

/// Answers all calls: the registry's calls in one transaction, others through commands.
///
/// Use it only on the event loop, except where a comment says otherwise.
final class NodeService: RPCService, @unchecked Sendable {
  let registry: NodeCalls?
  let handlers: [ExactText: any CommandHandler]
  private let rights: RegistryRights
  let commandTimeout: Duration
  var connectionCount = 0 {
    didSet { registry?.host.service.peerCount = UInt64(connectionCount) }
  }
  /// Calls that commands are working on, or that wait for a command. Can be read from any thread.
  let pending = PendingCount()

  /// - Parameters:
  ///   - handlers: the handlers of all methods that the registry does not answer.
  ///   - commandTimeout: how long a command may work on a call.
  init(
    registry: NodeHost?, handlers: [ExactText: any CommandHandler], rights: RegistryRights, commandTimeout: Duration
  ) {
    self.registry = registry.map { NodeCalls($0) }
    self.handlers = handlers
    self.rights = rights
    self.commandTimeout = commandTimeout
  }

  func respond(to calls: [RPCCall]) -> [RPCOutcome] {
    if handlers.isEmpty, let registry { return registry.answer(calls) }
    var outcomes = [RPCOutcome](repeating: .deferred, count: calls.count)
    var indices: [Int] = []
    for (index, call) in calls.enumerated() {
      if let handler = handlers[call.request.method] {
        if let failure = submit(call, to: handler) { outcomes[index] = .failure(failure) }
      } else if registry != nil {
        indices.append(index)
      } else {
        outcomes[index] = .failure(.unknownMethod(call.request.method))
      }
    }
    let answers = registry?.answer(indices.map { calls[$0] }) ?? []
    for (index, outcome) in zip(indices, answers) { outcomes[index] = outcome }
    return outcomes
  }

  /// Passes a call to a command, if the caller has the right to write.
  ///
  /// - Returns: the error for the caller; nil when the command has accepted the call.
  private func submit(_ call: RPCCall, to handler: any CommandHandler) -> RPCError? {
    guard rights.allow(call.peer.publicKey, isLocal: call.comesFromThisMachine, .write) else {
      return .requestFailed(RPCError.Cause("Not authorized", code: "NOT_AUTHORIZED"))
    }
    // Only this thread can ask the system.
    if call.isAbandoned { return CommandFailure.abandoned.error }
    pending.add()
    if handler.submit(CommandCall(call: call, timeout: commandTimeout, pending: pending)) { return nil }
    pending.remove()
    return CommandFailure.busy.error
  }

  func follow() { registry?.host.follow() }

  /// Starts the service. Call this from the main thread before the first connection.
  func start(on loop: TransportLoop, peers: PeerKeeper) {
    loop.execute { [self] in
      registry?.host.peers = peers
      registry?.start(on: loop)
    }
  }

  /// Finds the other nodes of the registry in a DHT, and lets them find this one.
  func join(_ dht: DHTEndpoint, on loop: TransportLoop, peers: PeerKeeper) {
    loop.execute { [self] in registry?.host.join(dht, peers) }
  }

  /// The other protocols on a connection with calls.
  func parts(with peer: Peer, on connection: Connection) -> [any ConnectionPart] {
    registry?.host.parts(with: peer, on: connection) ?? []
  }

  /// Ends the commands. Call this from the main thread.
  func stop() { for handler in handlers.values { handler.stop() } }

  // MARK: Status

  /// Reports the status. Call this from the main thread, which can report at once that the event loop is waiting for
  /// the store.
  func tellStatus(on loop: TransportLoop, _ reporter: Reporter) {
    if let (count, time) = registry?.delay {
      let text = "\(counted(count, "call waits", "calls wait")) for the store since \(time)"
      reporter.status(text, JSONObject([("calls", .integer(Int64(count))), ("waits", .string(text))]))
    }
    loop.execute { [self] in
      let (text, object) = status()
      reporter.status(text, object)
    }
  }

  func answerStatus(on loop: TransportLoop, _ client: Int32) {
    loop.execute { [self] in StatusSocket.answer(client, status().1) }
  }

  private func status() -> (String, JSONObject) {
    let calls = pending.value + (registry?.waitingCount ?? 0)
    var object = JSONObject([
      ("connections", .integer(Int64(connectionCount))), ("calls", .integer(Int64(calls))),
    ])
    var text = "\(counted(connectionCount, "connection")), \(counted(calls, "call")) in progress"
    guard let registry else { return (text, object) }
    do {
      let status = try registry.host.status()
      text += status.line
      for (name, value) in status.object() { object[name] = value }
    } catch {
      object["waits"] = .string("the store: \(error)")
      text += "; waits for the store: \(error)"
    }
    return (text, object)
  }
}
