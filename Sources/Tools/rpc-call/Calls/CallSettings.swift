import HypercoreCrypto
import ToolKit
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
  /// Whether other callers may have the same identity.
  var hasKeptIdentity = false
  /// Whether to say nothing of failed attempts.
  var isQuiet = false

  /// The longest time for one attempt. With several servers, each attempt gets an equal share of the time limit.
  var attemptMilliseconds: UInt64 {
    servers.count > 1 && retryCount > 0 ? max(1, timeoutMilliseconds / UInt64(retryCount + 1)) : timeoutMilliseconds
  }

  var time: String { DurationArgument(milliseconds: Int64(timeoutMilliseconds)).description }
}
