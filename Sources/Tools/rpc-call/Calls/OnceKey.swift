import ByteCoding
import RegistryCalls
import ToolKit

/// The key of `--once`, or the one that a run with several servers makes up. Only the main thread may change it.
final class OnceKey: @unchecked Sendable {
  let text: String
  /// Whether a server may have got a write that must not count twice.
  var isAtStake = false
  /// False while no server has allowed the ids that the user has not asked for.
  var isActive = true
  /// The key to send; nil if this tool generated the text, in this run or an earlier one. Requests are then only
  /// numbered, and share pages of the idempotency table.
  let key: WriteKey?
  /// Whether the user has given the text, so that an earlier run may have used it.
  let isOfUser: Bool

  private static let prefix = "once."
  private static let size = 16

  init(_ given: String?) {
    text = given ?? Self.prefix + Hex.encode((0..<Self.size).map { _ in .random(in: 0...255) })
    let isMadeUp =
      text.hasPrefix(Self.prefix) && Hex.decode(String(text.dropFirst(Self.prefix.count)))?.count == Self.size
    (key, isOfUser) = (isMadeUp ? nil : WriteKey(text), given != nil)
  }

  /// A key that is used only once a server has allowed that.
  static var unasked: OnceKey {
    let key = OnceKey(nil)
    key.isActive = false
    return key
  }

  /// How to go on with a batch. Equal requests are told apart by their numbers, so a part of the input will not do.
  var resumption: String {
    "send the whole input again with --idempotency-key \(SafeText.word(text)): finished writes are not applied twice"
  }

  /// Replaces a temporary exit status if a retry is unsafe: a script would run again with a new generated key.
  func ending(_ status: ExitStatus) -> (status: ExitStatus, hint: String)? {
    guard status == .temporary, isAtStake, !isOfUser else { return nil }
    return (
      .integrity, "to try again, add --idempotency-key \(text); without that option, the write may be applied twice"
    )
  }
}
