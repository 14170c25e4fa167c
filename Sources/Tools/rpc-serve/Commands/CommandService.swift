import ByteCoding
import ProtomuxRPC
import RegistryCalls
import RegistryNode
import Transport

/// Answers the methods of `--exec` and `--exec-lines`. Calls come from `CallRouter` and `HTTPHandler`, which check the
/// thread.
final class CommandService: ExtraMethods, @unchecked Sendable {
  let handlers: [ExactText: any CommandHandler]
  private let rights: Rights
  private let book: CallRecorder
  let commandTimeout: Duration
  /// Calls that commands are working on, or that wait for a command. Can be read from any thread.
  let pending = PendingCount()

  /// - Parameter timeout: how long a command may work on a call.
  init(_ handlers: [ExactText: any CommandHandler], rights: Rights, book: CallRecorder, timeout: Duration) {
    (self.handlers, self.rights, self.book, commandTimeout) = (handlers, rights, book, timeout)
  }

  func answer(_ call: RPCCall) -> RPCOutcome? {
    guard !handlers.isEmpty, let handler = handlers[call.request.method] else { return nil }
    return submit(call, to: handler).map { .failure($0) } ?? .deferred
  }

  /// Passes a call to a command, if the caller has the right to write.
  ///
  /// - Returns: the error for the caller; nil when the command has accepted the call.
  private func submit(_ call: RPCCall, to handler: any CommandHandler) -> RPCError? {
    if let text = refusal(ofCommand: call.request.method, for: call.peer.publicKey) {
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
  func refusal(ofCommand method: String, for caller: Fixed32) -> String? {
    let table = rights.current
    let text = table.rights.grant(of: caller).refusal(toWrite: nil)
      .map { table.refusal(of: caller, usual: $0) }
    book.log?.add(caller, method, result: text == nil ? "STARTED" : FailureCode.notAuthorized.rawValue)
    book.log?.flush()
    return text
  }

  var unfinishedCount: Int { pending.value }

  /// Ends the commands. Call this from the main thread.
  func stop() { for handler in handlers.values { handler.stop() } }
}
