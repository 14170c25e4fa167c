import ByteCoding
import RegistryCalls
import ToolKit

/// The key of `--once`. Use it only on the main thread.
final class OnceKey: @unchecked Sendable {
  let text: String
  /// Whether a server may have got a write that must not count twice.
  var isAtStake = false
  /// Nil for a text that this tool has made up, in this run or in one that is being repeated. Its requests are only numbered,
  /// and share their notes in the view.
  let key: WriteKey?
  private let isOfUser: Bool

  private static let prefix = "once."
  private static let size = 16

  init(_ given: String?) {
    text = given ?? Self.prefix + Hex.encode((0..<Self.size).map { _ in .random(in: 0...255) })
    let isMadeUp =
      text.hasPrefix(Self.prefix) && Hex.decode(String(text.dropFirst(Self.prefix.count)))?.count == Self.size
    (key, isOfUser) = (isMadeUp ? nil : WriteKey(text), given != nil)
  }

  /// Scripts try again after a temporary failure, which would be under a new key.
  func ending(_ status: ExitStatus) -> (status: ExitStatus, hint: String)? {
    guard status == .temporary, isAtStake, !isOfUser else { return nil }
    return (.integrity, "to try again, add --idempotency-key \(text); without it, the write may count twice")
  }
}
