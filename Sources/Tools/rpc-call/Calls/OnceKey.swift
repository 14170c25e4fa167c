import ByteCoding
import RegistryCalls
import ToolKit

/// The key of `--once`. Use it only on the main thread.
final class OnceKey: @unchecked Sendable {
  let text: String
  /// Whether a server may have got a write that must not count twice.
  var isAtStake = false
  /// Nil for a random text, which no other run has. Its requests are only numbered, and share their notes in the view.
  let key: WriteKey?

  init(_ given: String?) {
    (text, key) = (given ?? Hex.encode((0..<16).map { _ in .random(in: 0...255) }), given.map { WriteKey($0) })
  }

  /// Scripts try again after a temporary failure, which would be under a new key.
  func ending(_ status: ExitStatus) -> (status: ExitStatus, hint: String)? {
    guard status == .temporary, isAtStake, key == nil else { return nil }
    return (.integrity, "to try again, add --idempotency-key \(text); without it, the write may count twice")
  }
}
