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

  static let note =
    "the outcome is not known yet: pass --wait-signed to wait for it, or "
    + "give the ticket to \(here: "rpc-call outcome")"

  /// What the output says of a write with a ticket.
  static func members(_ ticket: [UInt8], expectsRefusal: Bool, keyText: (Fixed32) -> String) -> [(String, JSON)] {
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
