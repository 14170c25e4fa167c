import HypercoreCrypto
import ProtomuxRPC
import ToolKit
import Transport

/// A call for a command, with its time limit.
struct CommandCall: Sendable {
  /// The caller's key in z-base-32, or `http`.
  let caller: String
  let method: String
  let value: [UInt8]
  /// How long the command may work on the call, and also how long the call may wait before that.
  let timeout: Duration
  let pending: PendingCount
  /// Whether the caller has gone or given up. Called on any thread.
  let isAbandoned: @Sendable () -> Bool
  /// Answers the caller. Called once, on any thread.
  let answer: @Sendable (Result<[UInt8], RPCError>) -> Void
  let arrival = ContinuousClock.now

  /// The latest time at which the command may start on the call.
  var latestStart: ContinuousClock.Instant { arrival + timeout }

  /// The largest value of a reply, in bytes: the frame size that other implementations accept, minus the headers.
  static let maximumReplyByteCount = (4 << 20) - 1024

  func reply(_ value: [UInt8]) { finish(.success(value)) }

  func fail(_ failure: CommandFailure) { finish(.failure(failure.error)) }

  private func finish(_ result: Result<[UInt8], RPCError>) {
    // The command is not at fault, and without an answer the caller tries another server.
    guard !ProcessGroups.isEnding else { return }
    pending.remove()
    answer(result)
  }
}

extension CommandCall {
  init(call: RPCCall, timeout: Duration, pending: PendingCount) {
    self.init(
      caller: KeyIdentifier.encode(call.peer.publicKey), method: call.request.method, value: call.request.value,
      timeout: timeout, pending: pending, isAbandoned: { call.isAbandoned }, answer: { call.reply($0) })
  }
}

enum CommandFailure: Error {
  case start(ChildProcessError)
  /// The command ended with this status; `lastLine` is the end of its error output.
  case status(Int32, lastLine: String)
  /// The command took too long and was killed.
  case timeout
  /// The command wrote more than fits into a reply, and was killed.
  case tooLarge(limit: Int)
  /// Too many calls are waiting already.
  case busy
  /// The call waited too long and was never passed to the command.
  case unstarted
  /// The caller had gone or given up before the command could start.
  case abandoned
  /// The command ended before it answered.
  case ended
  /// The server is shutting down.
  case stopping
  /// The command's output is not a valid answer.
  case malformed(String)
  /// The command reported that the call failed.
  case refused(RPCError.Cause)
}

extension CommandFailure {
  var error: RPCError {
    switch self {
    case .start(let error): Self.error("\(error)", "COMMAND_FAILED")
    case .status(let status, let line):
      Self.error(line.isEmpty ? "the command ended with status \(status)" : line, "COMMAND_FAILED", "status \(status)")
    case .timeout: Self.error("the command timed out", "COMMAND_TIMEOUT")
    case .tooLarge(let limit): Self.error("the command's answer exceeds the limit of \(limit) bytes", "TOO_LARGE")
    case .busy: Self.error("the server is busy: too many calls are already waiting for this method's command", "BUSY")
    case .unstarted: Self.error("the call waited too long for the command, and was never passed to it", "BUSY")
    case .abandoned: Self.error("the caller stopped waiting for the answer", "ABANDONED")
    case .ended: Self.error("the command ended before it answered", "COMMAND_FAILED")
    case .stopping: Self.error("the server is stopping", "STOPPING")
    case .malformed(let text): Self.error("the command wrote an invalid answer: \(text)", "COMMAND_FAILED")
    case .refused(let cause): .requestFailed(cause)
    }
  }

  private static func error(_ message: String, _ code: String, _ context: String? = nil) -> RPCError {
    .requestFailed(RPCError.Cause(message, code: code, context: context))
  }
}
