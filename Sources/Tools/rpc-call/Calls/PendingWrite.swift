import ByteCoding
import JSON
import ProtomuxRPC
import RegistryCalls
import ToolKit

/// What users are told of a write of which nobody knows yet whether it holds.
enum PendingWrite {
  /// The code of a stored write that is not signed in time, and that must not be made again.
  static let undecided = "UNDECIDED"
  /// The code of a write without an answer that must not be made again.
  static let unknown = FailureCode.fateUnknown.rawValue

  static let unknownFate = RPCError.requestFailed(
    RPCError.Cause(
      "the request got no answer, and was not retried: it may have taken effect, or may still do so", code: unknown))

  static let lookFirst =
    "the write may already have taken effect, and repeating it could "
    + "change the records again: check them before you retry"

  static let note = "the outcome is not known yet: give the ticket to \(here: "rpc-call outcome")"

  /// The sentence that goes with the exit status 8.
  static func acceptance(count: Int, refusedCount: Int) -> String {
    let (writes, them) = count == 1 ? ("the write is", "it") : ("\(count) writes are", "them")
    let refused = count == 1 ? "it" : "\(refusedCount) of them"
    return
      "\(writes) accepted and stored, but no majority of the indexers has signed \(them) yet; do not send \(them) again"
      + (refusedCount > 0 ? "; the node expects \(refused) to be refused" : "")
  }

  /// What the output says of a write whose outcome is open.
  static func members(_ ticket: [UInt8]?, expectsRefusal: Bool, keyText: (Fixed32) -> String) -> [(String, JSON)] {
    guard let ticket else { return [("decided", false)] }
    var json = (try? JSON(parsingExactly: ticket)) ?? .null
    if let writer = try? Ticket(json).writer, var object = json.object {
      object["writer"] = .string(keyText(writer))
      json = .object(object)
    }
    return [("decided", false), ("ticket", json)] + (expectsRefusal ? [Expectation.refusal] : [])
  }

  static func warning(ofRefusing writes: String) -> String {
    "the node expects \(writes) to be refused, judging by its current records; the "
      + "outcome may still change until the order of the writes is final"
  }

  static func hint(_ ticket: [UInt8]) -> String {
    "to learn whether the write took effect, run \(here: "rpc-call outcome") at any node "
      + "with the ticket '\(String(decoding: ticket, as: UTF8.self))'"
  }
}
