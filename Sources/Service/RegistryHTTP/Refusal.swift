import HTTP
import JSON
import Registry
import RegistryNode
import SchemaJSON

/// Why a request fails. The client gets `{"error":TEXT,"code":CODE}`, as `rpc-call --json` prints it.
struct Refusal: Error {
  var status: HTTPStatus
  var code: String
  var text: String
  var fields: HTTPFields = [:]

  init(_ status: HTTPStatus, _ code: String, _ text: String, _ fields: HTTPFields = [:]) {
    self.status = status
    self.code = code
    self.text = text
    self.fields = fields
  }

  static func badRequest(_ text: String) -> Refusal { Refusal(.badRequest, "BAD_REQUEST", text) }

  /// The failure of a call, with the code that callers of the RPC get.
  init(_ failure: RegistryFailure) {
    self.init(Self.status(failure), failure.code, "\(failure)")
    if status == .unavailable { fields["Retry-After"] = "1" }
  }

  init(explaining error: any Error) {
    switch error {
    case let refusal as Refusal: self = refusal
    case is FormError, is RequestTarget.Failure: self = .badRequest("\(error)")
    default: self.init(.serverError, "ERROR", "\(error)")
    }
  }

  private static func status(_ failure: RegistryFailure) -> HTTPStatus {
    switch failure {
    case .unknownMethod: .notFound
    case .undecodable: .badRequest
    case .missingBlock, .busy, .repliesAreLarge: .unavailable
    case .store(_, _, let isDamaged): isDamaged ? .serverError : .unavailable
    case .refused(_, let code):
      switch code {
      case "NOT_AUTHORIZED": .forbidden
      case "NO_SUCH_ENTRY", "NO_SUCH_RECORD", FailureCode.otherSchema: .notFound
      case "TOO_LARGE": .tooLarge
      case "PRECONDITION_FAILED", "CONDITION_FAILED": .preconditionFailed
      // Another node may be able to.
      case "NOT_WRITABLE", FailureCode.cannotApply: .unavailable
      // Not 503, after which clients and proxies repeat a request: the write is stored.
      case RegistryFailure.notSigned.code: .gatewayTimeout
      case "AUTOBASE_ERROR", "BAD_ANSWER": .serverError
      case "BAD_ENTRY", "BAD_KEY", "BAD_REQUEST": .badRequest
      default: .conflict
      }
    }
  }

  var response: HTTPResponse {
    var response = HTTPResponse.json(["error": .string(text), "code": .string(code)], status)
    for (name, value) in fields.all { response.fields[name] = value }
    return response
  }
}

extension HTTPResponse {
  /// A response with a line of JSON.
  static func json(_ value: JSON, _ status: HTTPStatus = .ok, _ fields: HTTPFields = [:]) -> HTTPResponse {
    json(value.utf8(), status, fields)
  }

  static func json(_ bytes: [UInt8], _ status: HTTPStatus = .ok, _ fields: HTTPFields = [:]) -> HTTPResponse {
    var response = HTTPResponse(status, type: "application/json", bytes + [0x0a])
    for (name, value) in fields.all { response.fields[name] = value }
    return response
  }
}

extension Result where Success == [UInt8], Failure == RegistryFailure {
  /// The reply of a call.
  func refusing() throws(Refusal) -> [UInt8] {
    switch self {
    case .success(let reply): return reply
    case .failure(let failure): throw Refusal(failure)
    }
  }
}
