import HypercoreCrypto
import RegistryCalls
import ToolKit
import Transport
import TransportToolKit

/// Whom to call, and how long to try.
struct CallSettings: Sendable {
  var servers: [ServerArgument]
  var identity: KeyPair
  /// The method as the user has named it.
  var method: String
  var timeoutMilliseconds: UInt64
  var retryCount: Int
  /// Whether a call is done only when its write is final and signed.
  var waitsUntilSigned = false
  /// The consistency that the command line names.
  var consistency: Consistency?
  /// What applies to calls about records otherwise.
  var defaults = CallDefaults()
  var once: OnceKey?
  /// Whether a call may follow before the one before it has its answer.
  var isStream = false
  /// Whether other callers may have the same identity.
  var hasKeptIdentity = false
  /// Whether the server is a ``LocalNode``.
  var isOfStore = false
  /// Whether to say nothing of failed attempts.
  var isQuiet = false
  var channel = RPCChannel()

  /// The consistency to send. The streamed writes of `--wait-signed` are not `settled`, since later ones could overtake one that waits.
  /// Membership changes all wait, in order.
  func consistency(of kind: CallKind) -> Consistency {
    if waitsUntilSigned {
      return kind.isAboutRecords && (kind.effect == .reads || !isStream || kind.changesMembers) ? .settled : .local
    }
    guard kind.followsDefaults else { return consistency == .current ? .local : consistency ?? .local }
    return consistency ?? (kind.effect == .reads ? defaults.consistency : defaults.wait.consistency)
  }

  /// Whether a call that one server fails goes to another.
  var failsOver: Bool { servers.count > 1 && retryCount > 0 }

  /// Whether the run must keep a failover from applying a write twice, and prefers servers with a majority.
  var isCareful: Bool { failsOver && (waitsUntilSigned || defaults.wait != .stored) }

  /// The longest time for one attempt. With several servers, each attempt gets an equal share of the time limit.
  var attemptMilliseconds: UInt64 {
    failsOver ? max(1, timeoutMilliseconds / UInt64(retryCount + 1)) : timeoutMilliseconds
  }

  var time: String { DurationArgument(milliseconds: Int64(timeoutMilliseconds)).description }
}

extension CallSettings {
  /// Names the command that shows the status of the called node.
  func statusHint(_ subject: String) -> String {
    (isOfStore ? "\(here: "registry-admin status")" : "at that server, `rpc-call node-status`") + " shows " + subject
  }
}
