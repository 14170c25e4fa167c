import JSON
import RegistryCalls
import Tables

/// One encoded request, with what is needed to retry it and to report its result.
struct CallRequest: Sendable {
  static let maximumSize = RequestReader.maximumSize

  /// The members by which the user knows the request, such as the key of its record. The result line repeats them.
  var label = JSONObject()
  /// Whether this tool has made the key in ``label``, which the user therefore does not know yet.
  var hasMadeKey = false
  var body: [UInt8]
  /// The puts and deletes that it asks for, if it is for a described database.
  var changes: [NamedChange] = []
  /// Whether it is a `write` with `"return":true`.
  var asksForRecords = false
  /// What the user may not have meant by a query.
  var warnings: [String] = []
  /// Why a write is sent only if the user insists.
  var doubt: String?
  /// False when carrying the call out twice would change the result.
  var isRepeatable = true
  /// The id and idempotency key for `--once`, assigned when the call enters the window.
  var options = CallOptions()
  /// Whether the answer is that of an earlier run with the same key.
  var isReplayed = false
  /// The line of standard input on which the request begins, counted from 1; 0 for any other request.
  var line: UInt64 = 0
  /// Why there is nothing to send: this item of a batch is not a valid request.
  var problem: InputProblem?
  /// Whether the call was sent before without an answer, and so may be carried out twice.
  var isRepeated = false
  /// The ticket by which any node can tell the write's outcome; nil unless the write is stored and undecided.
  var ticket: [UInt8]?
  /// Whether the records of the node that has given the ticket refuse the write.
  var expectsRefusal = false
  /// Whether the call has waited for a majority in vain: a write is only accepted, and a read shows the node's own state.
  var isUnconfirmed = false
  /// Whether the call is a write without options that has turned out to be final.
  var isSigned = false

  /// Whether the call is a stored write whose outcome is open.
  var isUndecided: Bool { ticket != nil || isUnconfirmed }
}

/// An item of a batch that is not a valid request.
struct InputProblem: Error, Sendable, Equatable, CustomStringConvertible {
  /// The line on which the item begins, counted from 1.
  var line: Int
  var cause: String
  /// Whether `--force` would send the request.
  var isDoubt = false

  static let hintForDoubts = "if the input is meant as it is, --force sends it"

  var description: String { "line \(line) of \(StandardInput.name): \(cause)" }
}
