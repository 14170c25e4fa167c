import JSON
import ToolKit

struct Finding {
  enum Result: String {
    case ok, warn, fail
  }

  var check: String
  var result: Result
  var text: String
  var hint: String?
  var status = ExitStatus.success
  /// The text with short names instead of keys; nil if it names no node.
  var briefText: String?
  /// Whether the brief form shows the finding even if it is `ok`, since it tells of a wait or gives advice.
  var isNotice = false
  /// Whether the hint is a bare command, which the brief form must keep on one line.
  var isHintCommand = false
  /// The health of the node; only the finding `verdict` has it.
  var health: HealthSummary?

  static func ok(_ check: String, _ text: String) -> Finding { Finding(check: check, result: .ok, text: text) }

  static func warn(_ check: String, _ text: String, hint: String? = nil) -> Finding {
    Finding(check: check, result: .warn, text: text, hint: hint)
  }

  static func warn(_ check: String, _ text: String, command: String) -> Finding {
    Finding(check: check, result: .warn, text: text, hint: command, isHintCommand: true)
  }

  static func fail(_ check: String, _ status: ExitStatus, _ text: String, hint: String? = nil) -> Finding {
    Finding(check: check, result: .fail, text: text, hint: hint, status: status)
  }

  static func fail(_ check: String, _ error: any Error) -> Finding {
    guard let problem = (error as? any ToolErrorConvertible)?.toolError else {
      return fail(check, .integrity, "\(error)")
    }
    return fail(check, problem.status, problem.message, hint: problem.hints.first)
  }

  var object: JSON {
    var object = JSONObject([
      ("check", .string(check)), ("result", .string(result.rawValue)), ("text", .string(text)),
    ])
    object["hint"] = hint.map { .string($0) }
    return .object(object)
  }
}

extension [Finding] {
  /// The exit status for all findings: damage first, then data that this program cannot read, then failures of the
  /// system.
  var status: ExitStatus {
    let all = filter { $0.result == .fail }.map(\.status)
    for status in [ExitStatus.integrity, .incompatible, .localIO] where all.contains(status) { return status }
    return all.first ?? .success
  }
}
