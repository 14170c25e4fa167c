package import ProtomuxRPC
package import RegistryCalls

/// Decides what every client does after a failed attempt (docs/reference/consistency.md, "Retries"). The clients add only their
/// own limit on the number of attempts, and the pauses between them.
package enum RetryPolicy {
  package enum Failure: Sendable, Equatable {
    /// No connection was made, or the server rejected the channel. So it has not taken the request.
    case unreachable
    /// The request was sent, and then timed out or lost its connection. It may have been applied.
    case noAnswer
    /// The server answered with an error. The code is nil if this release does not know it.
    case answer(FailureCode?)

    package init(_ error: RPCError) {
      let isUnanswered = [.timeoutExceeded, .channelClosed, .channelDestroyed].contains(error.code)
      self = error == .rejected ? .unreachable : isUnanswered ? .noAnswer : .answer(FailureCode(error.cause?.code))
    }

    package var isAnswer: Bool { self != .unreachable && self != .noAnswer }

    package var mayHaveBeenApplied: Bool { self == .noAnswer || self == .answer(.notSigned) }

    /// Whether the failure concerns only the server of this attempt. It must then not replace the failure of an earlier
    /// attempt that may have been applied.
    package var concernsOnlyServer: Bool {
      guard case .answer(let code) = self else { return true }
      return code?.kind == .temporary || code == .notWritable || code == .notAuthorized
    }
  }

  package enum Action: Sendable {
    /// Report the failure to the caller.
    case done
    /// Send the request again. The same server may succeed later.
    case retry
    /// Fail over. The next server after the last one is the first, which may have restarted by then.
    case nextServer
  }

  /// The error to report for a write of which an earlier attempt got no answer. Without the note, the next server's
  /// refusal would read as if nothing had been written.
  package static func notingUnansweredAttempt(_ error: RPCError) -> RPCError {
    guard Failure(error).concernsOnlyServer, !Failure(error).mayHaveBeenApplied else { return error }
    var error = error
    error.cause?.message += "; an earlier attempt got no answer, and may have taken effect"
    return error
  }

  /// A little more than a node takes to answer `NO_MAJORITY`. With less time left, a retry would replace that reason
  /// by a timeout.
  private static let quorumMilliseconds: UInt64 = 5_500

  /// - Parameters:
  ///   - hasUntriedServer: whether some server has not failed this request yet.
  ///   - waits: whether the caller wants to wait for a cluster that is behind or lacks a majority.
  package static func action(
    after failure: Failure, _ request: Repeatability, millisecondsLeft: UInt64, hasUntriedServer: Bool = false,
    waits: Bool = false
  ) -> Action {
    guard millisecondsLeft > 0 else { return .done }
    let later: Action = waits ? .retry : .done
    return switch failure {
    case .unreachable, .answer(.stopping): .nextServer
    case .noAnswer: request == .never ? .done : .nextServer
    case .answer(.notSigned) where request != .always: .done
    case .answer(.notSigned), .answer(.catchingUp): hasUntriedServer ? .nextServer : later
    case .answer(.noMajority): hasUntriedServer ? .nextServer : millisecondsLeft > quorumMilliseconds ? later : .done
    case .answer(.notYet): later
    case .answer: .done
    }
  }
}
