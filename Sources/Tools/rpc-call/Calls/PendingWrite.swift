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
    RPCError.Cause("sent without an answer, and not sent again: it may have taken effect, or may yet", code: unknown))

  static let lookFirst = "sending it again could change the result: look at the records before you call again"

  static let note = "not decided: --wait-signed waits for that, and \(here: "rpc-call outcome") tells it by the ticket"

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
    "the node expects a refusal of \(writes), by its own records; only the final order can decide otherwise"
  }

  static func hint(_ ticket: [UInt8]) -> String {
    "\(here: "rpc-call outcome") with the ticket '\(String(decoding: ticket, as: UTF8.self))' tells at any node whether it holds"
  }
}
