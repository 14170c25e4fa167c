import ByteCoding
import ToolKit

/// The key of `--once`. Use it only on the main thread.
final class OnceKey: @unchecked Sendable {
  let text: String
  /// Whether a server may have got a write that must not count twice.
  var isAtStake = false
  private let isOfUser: Bool

  init(_ given: String?) {
    (text, isOfUser) = (given ?? Hex.encode((0..<16).map { _ in .random(in: 0...255) }), given != nil)
  }

  /// Scripts try again after a temporary failure, which would be under a new key.
  func ending(_ status: ExitStatus) -> (status: ExitStatus, hint: String)? {
    guard status == .temporary, isAtStake, !isOfUser else { return nil }
    return (.integrity, "to try again, add --idempotency-key \(text); without it, the write may count twice")
  }
}
