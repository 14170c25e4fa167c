import ByteCoding
import ProtomuxRPC
import RegistryCalls
import RegistryNode
import ToolKit
import Transport

/// Answers all calls: the registry's calls in one transaction, others through commands.
///
/// Use it only on the event loop, except where a comment says otherwise.
final class NodeService: DaemonService, @unchecked Sendable {
  let registry: NodeCalls?
  let handlers: [ExactText: any CommandHandler]
  private let rights: Rights
  private let log: WriteLog?
  let commandTimeout: Duration
  var connectionCount = 0 {
    didSet { host?.connected(connectionCount) }
  }
  /// Calls that commands are working on, or that wait for a command. Can be read from any thread.
  let pending = PendingCount()

  /// - Parameters:
  ///   - handlers: the handlers of all methods that the registry does not answer.
  ///   - commandTimeout: how long a command may work on a call.
  init(
    registry: NodeHost?, handlers: [ExactText: any CommandHandler], rights: Rights, log: WriteLog?,
    commandTimeout: Duration
  ) {
    self.registry = registry.map { NodeCalls($0, log) }
    self.handlers = handlers
    (self.rights, self.log) = (rights, log)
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
    if let text = refusal(ofCommand: call.request.method, for: call.peer.publicKey, isLocal: call.comesFromThisMachine)
    {
      return .requestFailed(RPCError.Cause(text, code: FailureCode.notAuthorized.rawValue))
    }
    // Only this thread can ask the system.
    if call.isAbandoned { return CommandFailure.abandoned.error }
    pending.add()
    if handler.submit(CommandCall(call: call, timeout: commandTimeout, pending: pending)) { return nil }
    pending.remove()
    return CommandFailure.busy.error
  }

  /// Nobody knows what a command changes, so it needs the right to write all names.
  func refusal(ofCommand method: String, for caller: Fixed32, isLocal: Bool) -> String? {
    let text = rights.current.rights.grant(of: caller, isLocal: isLocal).refusal(toWrite: nil)
    log?.add(caller, method, result: text == nil ? "STARTED" : FailureCode.notAuthorized.rawValue)
    log?.flush()
    return text
  }

  var host: NodeHost? { registry?.host }
  var callCount: Int { pending.value + (registry?.waitingCount ?? 0) }
  var unfinishedCount: Int { pending.value }
  var delay: (callCount: Int, time: Duration)? { registry?.delay }

  func start(on loop: TransportLoop) { registry?.start(on: loop) }
  func stopWaiting() { registry?.stopWaiting() }

  /// Ends the commands. Call this from the main thread.
  func stop() { for handler in handlers.values { handler.stop() } }
}
