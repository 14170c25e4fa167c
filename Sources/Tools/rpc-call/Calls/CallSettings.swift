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
  var consistency = Consistency.local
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

  /// The consistency to send. Streamed writes are not `settled`, since later ones could overtake one that waits.
  /// Membership changes all wait, in order.
  func consistency(of kind: CallKind) -> Consistency {
    waitsUntilSigned && kind.isAboutRecords && (kind.effect == .reads || !isStream || kind.changesMembers)
      ? .settled : consistency
  }

  /// The longest time for one attempt. With several servers, each attempt gets an equal share of the time limit.
  var attemptMilliseconds: UInt64 {
    servers.count > 1 && retryCount > 0 ? max(1, timeoutMilliseconds / UInt64(retryCount + 1)) : timeoutMilliseconds
  }

  var time: String { DurationArgument(milliseconds: Int64(timeoutMilliseconds)).description }
}

extension CallSettings {
  /// Names the command that shows the status of the called node.
  func statusHint(_ subject: String) -> String {
    (isOfStore ? "\(here: "registry-admin status")" : "at that server, `rpc-call node-status`") + " shows " + subject
  }
}
